// A change under --as-planned, and what a saved plan needs of it.
#include "host/runtime/base/digest.hpp"
#include "host/runtime/declare/operation.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/plan/downloads.hpp"

namespace opshost::lua {

/// A saved plan knows a file that the call sends by its content. Reading it does not count against the timeout.
Awaitable<void> Operation::read_sent_file() {
  if (intent_.compared.file.empty()) co_return;
  auto work = [path = gate::downloads::actual_path(intent_.compared.file)] { return sha256_of_file(path); };
  const auto sha256 = co_await blocking().run_file_work(*this, std::move(work));
  intent_.compared.sha256 = sha256.value_or(std::string());
  if (!only_planned_) start_clock(timeout_);
}

Awaitable<void> Operation::check_signed() {
  co_await read_sent_file();
  refuse_if_stopped();
  signed_as_ = context_.gate->signed_plan->admit(intent_, scope_.get());
  if (signed_as_) intent_.planned = *signed_as_ + 1;
}

// A plan has a change once, also if the run has to send it again after a failure.
void Operation::give_back_if_repeated() {
  const bool may_repeat = error_ && (intent_.repeatable || !counts_as_sent());
  if (signed_as_ && may_repeat) context_.gate->signed_plan->give_back(*signed_as_);
}

}  // namespace opshost::lua
