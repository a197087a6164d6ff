#pragma once
// The journal's interface for changes: an intent before the change is sent, notes while it runs, its outcome
// afterwards.
#include <cstdint>
#include <optional>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/fiber/asio.hpp"

namespace opshost::journal {

using ChangeId = std::uint64_t;

/// What saved plans know a change by, beside what the journal has of it (gate/signed_plan.hpp).
struct Compared {
  std::string subject{};  ///< with the way to it, where the subject does not have that; else empty
  std::string content{};  ///< the documents that the arguments only name, without secrets
  std::string file{};     ///< a file of this machine whose content is sent
  std::string sha256{};   ///< of that file; empty: it is not known
};

/// A change about to be sent.
struct Intent {
  std::string function;  ///< "local.write_file"
  std::string subject;   ///< what it changes: "this machine", "container web-1"
  std::string path;      ///< a file or node in the subject; empty: all of it
  std::string at;        ///< "script.lua:12"
  std::string step;      ///< the step's path; empty outside of a procedure
  ValueList arguments;   ///< from the script; secrets, handles and functions are Opaque
  bool repeatable = false;
  bool sensitive = false;   ///< only size and SHA-256 of arguments and result are recorded
  std::string diff{};       ///< of the text it changes, in the format of `diff -u`; empty: none
  Compared compared{};      ///< only in a plan, and in a run that is held to one
  std::size_t planned = 0;  ///< its number in the plan that the run is held to; 0: none
  /// Of a ready step's script, whose arguments mean nothing to a person: "write /etc/motd on web1". Otherwise empty.
  std::string description{};
};

struct Outcome {
  Value result;                ///< what the call returned; null if it raised
  std::optional<Error> error;  ///< what it raised
};

/// False: the change was certainly not made and may be sent again. An error with maybe_applied counts as sent, and so
/// does that of a command that ran and failed ("local.exit", "ssh.signal").
[[nodiscard]] bool counts_as_sent(const Error& error);

class Journal {
 public:
  Journal() = default;
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;
  virtual ~Journal() = default;

  /// Returns when the change may be sent: in a procedure, once the record is durable. Throws if it cannot be written,
  /// and then for every later change. `intent` must stay valid until then.
  virtual Awaitable<ChangeId> intent(const Intent& intent) = 0;
  /// Adds data for a resume to the change's record: a pid, an exec id. Written at the latest with the next durable
  /// record.
  virtual void note(ChangeId change, const std::string& key, Value value) = 0;
  /// The same, but returns once the note is durable.
  virtual Awaitable<void> note_durably(ChangeId change, const std::string& key, Value value) = 0;
  /// A key of the change that is unique across all runs.
  [[nodiscard]] virtual std::string key_of(ChangeId change) const = 0;
  /// Returns when the fiber may continue: in a procedure, once the record is durable.
  virtual Awaitable<void> outcome(ChangeId change, Outcome outcome) = 0;
};

}  // namespace opshost::journal
