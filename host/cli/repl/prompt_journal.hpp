#pragma once
// The journal of a prompt or of `eval`. Like that of a plain script, it begins with the first change and is only a
// record. But a journal that cannot be written stops nothing: the operator may be repairing that very disk.
//
// The typed Lua is not recorded here. It may have file contents and other values that the records of changes leave out.
#include <map>
#include <memory>
#include <set>
#include <string>

#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/runtime.hpp"

namespace opshost::cli {

class PromptJournal final : public journal::Journal {
 public:
  /// Creates the journal and makes it that of the runtime. `command` is its name in `opshost runs`.
  static std::shared_ptr<PromptJournal> attach(Runtime& runtime, std::string command);
  PromptJournal(Runtime& runtime, std::string command) : runtime_(runtime), command_(std::move(command)) {}

  Awaitable<journal::ChangeId> intent(const journal::Intent& intent) override;
  void note(journal::ChangeId change, const std::string& key, Value value) override;
  Awaitable<void> note_durably(journal::ChangeId change, const std::string& key, Value value) override;
  /// Empty: only the changes of steps have keys.
  [[nodiscard]] std::string key_of(journal::ChangeId /*change*/) const override { return {}; }
  Awaitable<void> outcome(journal::ChangeId change, journal::Outcome outcome) override;

  [[nodiscard]] bool has_changes() const { return last_change_ > 0; }

  /// Records a `!` line. Most of them only read, so one begins the run only if `is_change`.
  void record_shell_line(const std::string& line, bool is_change);
  /// Makes all records durable. Call it outside of any fiber.
  void sync();
  /// Writes the last record, if there is a run. `failure`: the error that ended the command, or nullptr.
  void finish(int exit_code, const Error* failure = nullptr);

 private:
  /// False: there is no run, and none can be created now.
  bool begin();
  void warn(const Error& error);

  Runtime& runtime_;
  std::string command_;
  std::shared_ptr<journal::RunJournal> run_;  ///< nullptr: no change yet
  journal::ChangeId last_change_ = 0;
  std::map<journal::ChangeId, bool> in_flight_;  ///< recorded changes; true: it is sensitive
  bool has_warned_ = false;                      ///< since the last change that was recorded
  std::set<std::string> named_;                  ///< subjects whose name in the inventory is recorded
  bool needs_sync_ = false;
};

}  // namespace opshost::cli
