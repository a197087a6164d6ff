#pragma once
// One change as its records describe it.
#include <string>

#include "host/runtime/journal/journal.hpp"

namespace opshost::journal {

/// Journal keys of changes that run a command. `tracked` says how to query the command after a crash: {module, kind,
/// ...}, with kind "run" or "job". `untracked` says why that is impossible.
inline constexpr std::string_view kTracked = "tracked";
inline constexpr std::string_view kUntracked = "untracked";

struct Change {
  ChangeId id = 0;
  std::uint64_t record = 0;  ///< number of its intent record
  std::string time;
  std::string order_time;
  std::string step;
  std::string function;
  std::string subject;
  std::string at;
  Value arguments;
  bool repeatable = false;
  std::string diff;         ///< of the text it changed; empty: none was recorded
  std::size_t planned = 0;  ///< its number in the saved plan; 0: none
  std::string description;  ///< see Intent
  ValueMap notes{};
  bool answered = false;          ///< it has an outcome
  std::optional<Value> error{};   ///< of the outcome: {code, message, maybe_applied, ...}
  std::optional<Value> result{};  ///< of the outcome

  /// True if it was sent, or may have been.
  [[nodiscard]] bool sent() const;
  /// nullptr: no such note.
  [[nodiscard]] const Value* note(std::string_view key) const;
  /// True if the command can be queried: its result is unknown, but its pid, output and exit code are stored where it
  /// runs. A started job can always be queried.
  [[nodiscard]] bool can_be_asked() const;
  /// True for a tracked command, but not a job, that was not seen to end. Only its host knows more.
  [[nodiscard]] bool may_be_running() const;
  /// "sent", "not sent", "no answer", "may have been applied": for a person.
  [[nodiscard]] std::string state() const;
};

/// Its description, or else the call with its whole command: `Container:exec("mysqladmin shutdown") on container db-1`.
std::string call_text(const Change& change);

/// The call, its state and its notes: `...: not confirmed, pid 4711`.
std::string change_text(const Change& change);

}  // namespace opshost::journal
