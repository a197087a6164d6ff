#include "host/runtime/journal/script_journal.hpp"

#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/journal/records.hpp"

namespace opshost::journal {

void ScriptJournal::begin() {
  auto run = RunJournal::create(io_);
  ValueList arguments;
  for (const auto& argument : arguments_) arguments.push_back(to_journal_form(argument));
  ValueMap fields{{"script", true}, {"procedure", bytes_form(script_)}, {"arguments", std::move(arguments)}};
  if (!plan_.is_null()) fields.emplace_back("plan", plan_);
  write_start(*run, std::move(fields), files_());
  run_ = std::move(run);
}

Awaitable<ChangeId> ScriptJournal::intent(const Intent& intent) {
  if (refusal_) throw Error(*refusal_);
  if (!run_) begin();
  const auto id = ++last_change_;
  if (intent.sensitive) sensitive_.insert(id);
  co_await run_->write_for_the_record("intent", intent_fields(id, intent), Room::outcome);
  ++unanswered_;
  co_return id;
}

void ScriptJournal::note(ChangeId change, const std::string& key, Value value) {
  run_->append_for_the_record("note", note_fields(change, key, value), Room::none);
}

Awaitable<void> ScriptJournal::note_durably(ChangeId change, const std::string& key, Value value) {
  note(change, key, std::move(value));
  co_return;
}

Awaitable<void> ScriptJournal::outcome(ChangeId change, Outcome outcome) {
  --unanswered_;
  sent_ = sent_ || !outcome.error || counts_as_sent(*outcome.error);
  outcome.result = value_without_short_secrets(std::move(outcome.result));  // no resume reads it
  run_->append_for_the_record("outcome", outcome_fields(change, outcome, sensitive_.erase(change) > 0), Room::reserved);
  co_return;
}

}  // namespace opshost::journal
