#include "host/cli/repl/consent.hpp"

#include <unistd.h>

#include <algorithm>
#include <exception>
#include <map>
#include <utility>

#include "host/cli/ask.hpp"
#include "host/cli/repl/site.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/gate/consent.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/prompt.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::cli {

namespace {

struct UserConsents {
  std::map<std::string, LineConsent> by_user;
  bool are_waived = false;
  LineConsent* of_production = nullptr;
};

UserConsents& user_consents() {
  static UserConsents consents;
  return consents;
}

Awaitable<bool> ask_for_user(Call& call, std::string user, std::string change) {
  if (user_consents().are_waived) co_return true;
  if (!is_terminal(STDIN_FILENO) || !Prompter::open()) {
    throw Error("gate.not_confirmed",
                change + " would run as " + user +
                    ", because the login has no access; nothing was sent. Add --sudo to allow that");
  }
  // In production this question names both reasons, so the line needs no second one.
  const auto* production = user_consents().of_production;
  const std::string reason = (production == nullptr ? "" : production->reason() + ". ") +
                             "The login has no access, so changes would run as " + user;
  auto& consent = user_consents().by_user.try_emplace(user, reason, "as " + user).first->second;
  const bool agreed = co_await consent.ask(call, std::move(change));
  if (agreed && user_consents().of_production != nullptr) user_consents().of_production->agree();
  co_return agreed;
}

}  // namespace

void confirm_changes_as(std::string subject, const std::string& user) {
  gate::ask_before_changes_of(std::move(subject), [user](Call& call, std::string change) {
    return ask_for_user(call, user, std::move(change));
  });
}

void share_confirmation_of_user(LineConsent* production) { user_consents().of_production = production; }

Awaitable<bool> confirm_line(Call& call, std::string change) {
  auto* production = user_consents().of_production;
  if (production == nullptr) co_return true;
  const bool agreed = co_await production->ask(call, std::move(change));
  co_return agreed;
}

void waive_confirmation_of_user(bool waives) { user_consents().are_waived = waives; }

void forget_confirmed_users() {
  user_consents().are_waived = false;
  for (auto& [user, consent] : user_consents().by_user) consent.begin_line();
}

Awaitable<bool> LineConsent::ask(Call& call, std::string change) {
  if (!answer_) changes_.push_back(with_server_name(std::move(change)));
  while (!answer_) {
    if (call.stop().stopped()) throw Error("cancelled", "stopped before a person answered");
    if (answered_) {
      co_await answered_->wait(call);
    } else {
      co_await ask_person(call);
    }
  }
  co_return *answer_;
}

/// If its call is stopped, one of the others asks again.
Awaitable<void> LineConsent::ask_person(Call& call) {
  answered_ = std::make_unique<Event>(call.executor());
  std::exception_ptr failure;
  try {
    // The other items of a fan-out are about to begin, too.
    co_await pause_for(call, std::chrono::milliseconds(20));
    standard_output().flush();
    auto answer = confirm_in_loop(call, question());
    answer_ = co_await std::move(answer);
    transcribe((*answer_ ? "(confirmed " : "(not confirmed ") + purpose_ + ")\n");
    changes_.clear();
  } catch (const std::exception&) {
    failure = std::current_exception();
  }
  const auto answered = std::exchange(answered_, nullptr);
  answered->notify();
  // Those who waited resume before the event is gone.
  co_await asio::post(call.executor(), asio::use_awaitable);
  if (failure) std::rethrow_exception(failure);
}

std::string LineConsent::question() const {
  constexpr std::size_t kMostListed = 10;
  std::string text = reason_ + ". This line starts with these changes:\n";
  for (std::size_t i = 0; i < std::min(changes_.size(), kMostListed); ++i) text += "  " + redact(changes_[i]) + "\n";
  if (changes_.size() > kMostListed) text += "  and " + std::to_string(changes_.size() - kMostListed) + " more\n";
  return text + "Run the whole line?";
}

OneLinerConsent::OneLinerConsent(const SessionOptions& options, Runtime& runtime, bool is_agreed) {
  if (is_agreed || options.observe_only || !is_terminal(STDIN_FILENO) || !is_terminal(STDERR_FILENO)) return;
  const auto site = read_site(options, runtime);
  if (!site.is_production) return;
  consent_.emplace(site.name);
  gate::ask_before_changes([this](Call& call, std::string change) { return consent_->ask(call, std::move(change)); });
}

OneLinerConsent::~OneLinerConsent() {
  if (consent_) gate::ask_before_changes(nullptr);
}

}  // namespace opshost::cli
