#pragma once
// The journal of a plain script (no procedure). It records changes for later reading; a script cannot be resumed. So no
// change waits for the disk: it is sent once its record is in the file, which survives the death of this process, and
// the file is synced when the script ends. With two syncs for each change, thousands of changes would mostly wait for
// the disk.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_start.hpp"

namespace opshost::journal {

class ScriptJournal final : public Journal {
 public:
  /// `files` returns the loaded Lua files; called at the first change.
  ScriptJournal(asio::io_context& io, std::string script, std::vector<std::string> arguments,
                std::function<std::vector<FileHash>()> files)
      : io_(io), script_(std::move(script)), arguments_(std::move(arguments)), files_(std::move(files)) {}

  Awaitable<ChangeId> intent(const Intent& intent) override;
  void note(ChangeId change, const std::string& key, Value value) override;
  Awaitable<void> note_durably(ChangeId change, const std::string& key, Value value) override;
  [[nodiscard]] std::string key_of(ChangeId change) const override { return run_->key_of(change); }
  Awaitable<void> outcome(ChangeId change, Outcome outcome) override;

  /// Every change fails with this error, and is not sent.
  void refuse_changes(Error why) { refusal_ = std::move(why); }

  /// Records the saved plan that the script is held to: {name, sha256}.
  void note_plan(Value plan) { plan_ = std::move(plan); }

  /// nullptr: no change yet.
  [[nodiscard]] RunJournal* run() { return run_.get(); }
  /// True if a change was sent, or may have been.
  [[nodiscard]] bool sent_any_change() const { return sent_ || unanswered_ > 0; }

 private:
  void begin();

  asio::io_context& io_;
  std::string script_;
  std::vector<std::string> arguments_;
  std::function<std::vector<FileHash>()> files_;
  std::optional<Error> refusal_;
  Value plan_;
  std::shared_ptr<RunJournal> run_;
  ChangeId last_change_ = 0;
  std::set<ChangeId> sensitive_;  ///< changes whose result is not recorded
  std::size_t unanswered_ = 0;
  bool sent_ = false;
};

}  // namespace opshost::journal
