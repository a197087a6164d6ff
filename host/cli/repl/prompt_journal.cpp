#include "host/cli/repl/prompt_journal.hpp"

#include <filesystem>
#include <utility>

#include "host/cli/repl/site.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::cli {

std::shared_ptr<PromptJournal> PromptJournal::attach(Runtime& runtime, std::string command) {
  auto journal = std::make_shared<PromptJournal>(runtime, std::move(command));
  runtime.gate().journal = journal;
  return journal;
}

void PromptJournal::warn(const Error& error) {
  if (std::exchange(has_warned_, true)) return;
  // The other messages of a journal say that nothing is sent.
  const bool is_about_folder = error.code() == "journal.not_writable";
  log(Level::warn,
      "changes are sent, but not recorded: " +
          (is_about_folder ? error.message() : "the disk of the journal is full or has failed [" + error.code() + "]"));
}

bool PromptJournal::begin() {
  if (run_) return true;
  std::string folder;
  try {
    auto run = journal::RunJournal::create(runtime_.scheduler().io());
    folder = run->folder().path;
    journal::write_start(*run, {{"script", true}, {"prompt", true}, {"procedure", command_}},
                         lua::files_of(runtime_.vm()));
    // On a full disk the record is dropped without an error.
    if (!journal::read_first(run->folder())) throw Error("journal.full", "no room for the first record");
    run_ = std::move(run);
  } catch (const Error& error) {
    // Without its first record the folder would look like a killed procedure.
    std::error_code ignored;
    if (!folder.empty()) std::filesystem::remove_all(folder, ignored);
    warn(error);
  }
  return run_ != nullptr;
}

Awaitable<journal::ChangeId> PromptJournal::intent(const journal::Intent& intent) {
  const auto id = ++last_change_;
  if (!begin()) co_return id;
  if (const auto name = server_name_in(intent.subject); !name.empty() && named_.insert(intent.subject).second) {
    // The subject of a database server has only its address. stdlib/internal/journal/server_names.lua reads this.
    const ValueMap fields{{"subject", redact(intent.subject)}, {"name", name}};
    run_->append_for_the_record("name", fields, journal::Room::none);
  }
  try {
    co_await run_->write_for_the_record("intent", journal::intent_fields(id, intent), journal::Room::outcome);
    in_flight_[id] = intent.sensitive;
    has_warned_ = false;
    needs_sync_ = true;
  } catch (const Error& error) {
    warn(error);
  }
  co_return id;
}

void PromptJournal::note(journal::ChangeId change, const std::string& key, Value value) {
  if (!in_flight_.contains(change)) return;
  run_->append_for_the_record("note", journal::note_fields(change, key, value), journal::Room::none);
}

Awaitable<void> PromptJournal::note_durably(journal::ChangeId change, const std::string& key, Value value) {
  note(change, key, std::move(value));
  co_return;
}

// Waits until the record is in the file, because no loop runs while a piped prompt waits for its next line.
Awaitable<void> PromptJournal::outcome(journal::ChangeId change, journal::Outcome outcome) {
  const auto found = in_flight_.find(change);
  if (found == in_flight_.end()) co_return;
  outcome.result = value_without_short_secrets(std::move(outcome.result));  // no resume reads it
  auto fields = journal::outcome_fields(change, outcome, found->second);
  in_flight_.erase(found);
  needs_sync_ = true;
  try {
    co_await run_->write_for_the_record("outcome", std::move(fields), journal::Room::reserved);
  } catch (const Error& error) {
    warn(error);
  }
}

void PromptJournal::record_shell_line(const std::string& line, bool is_change) {
  constexpr std::size_t kLongestLine = 4UL * 1024;
  if (is_change ? !begin() : !run_) return;
  auto kept = without_credentials(redact(line));
  if (kept.size() > kLongestLine) kept = kept.substr(0, kLongestLine) + "...";
  run_->append_for_the_record("shell", {{"path", ""}, {"line", journal::to_journal_form(kept)}}, journal::Room::none);
  needs_sync_ = true;
  sync();
}

void PromptJournal::sync() {
  if (!std::exchange(needs_sync_, false)) return;
  if (const auto failure = run_->flush()) warn(*failure);
}

void PromptJournal::finish(int exit_code, const Error* failure) {
  if (!run_) return;
  ValueMap fields{{"state", failure == nullptr ? "done" : "failed"}, {"exit_code", exit_code}, {"unfinished", false}};
  if (failure != nullptr) fields.emplace_back("error", journal::to_journal_form(journal::error_fields(*failure)));
  try {
    journal::write_result(*run_, std::move(fields));
  } catch (const Error& error) {
    warn(error);
  }
}

}  // namespace opshost::cli
