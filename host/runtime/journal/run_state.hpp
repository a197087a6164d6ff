#pragma once
// The states of a run, and the commands that each one allows. `opshost help stopped-runs` shows the same table.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost::journal {

enum class Action : std::uint8_t { resume, rollback, cleanup, abandon };

/// True for the run of a procedure that has begun with `api = 1`, or before opshost 0.7.0. Its journal lacks records
/// that a resume relies on, so a resume would repeat changes. Only a rollback works on it, and loads no script.
bool has_old_rules(const History& history);

Error refusal_of_old_rules(const History& history, const std::string& id);

/// Why the state of the run `id` does not allow the action; nullopt: it does. A fleet needs its history with the
/// shards. Later runs can also be in the way: stdlib/internal/journal/other_runs/later_runs.lua.
std::optional<Error> refusal_of(Action action, const History& history, const std::string& id);

/// How a process leaves a run.
struct ProcessEnd {
  std::string returned;  ///< done, partial, rolled_back, or settled after `opshost cleanup`; empty: an error
  std::string error_code;
  int exit_code = 0;
};

struct NextState {
  std::string state;
  bool is_unchanged = false;  ///< the run keeps the result that the process has found
};

NextState state_after(const ProcessEnd& end, const History& history);

/// True if no other run may use this host, which the run has locked.
bool keeps_lock(const History& history, const std::string& host);

/// True for a step of the procedure that has sent a change. Undos, clean-ups and the steps of a block do not count.
bool needs_undo(const History& history, const Step& step);
/// True for such a step whose undo has not begun, unless a rollback has found that it needs none.
bool lacks_undo(const History& history, const Step& step);

/// The handlers that have not run since the last change in their body, or since its undo.
std::vector<std::string> due_handlers(const History& history);

}  // namespace opshost::journal
