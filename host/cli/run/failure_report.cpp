#include "host/cli/run/failure_report.hpp"

#include <algorithm>

#include "host/cli/ending_text.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/run/advice.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/passed_batches.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

namespace notes = journal::notes;
using journal::Change;
using journal::History;
using journal::RunJournal;
using journal::Step;

const std::string* text_in(const std::optional<Value>& value, std::string_view name) {
  const auto* field = value ? value->field(name) : nullptr;
  return field == nullptr ? nullptr : field->get_if<std::string>();
}

/// After a failed rollback the error has the texts of both failures.
bool failed_with(const History& history, const Step& step, const Error& error) {
  const auto* message = text_in(step.error, "message");
  if (message == nullptr || message->empty()) return false;
  // The record lacks passwords, and the output of a sensitive step.
  const auto full = redact(error.message());
  const auto without_output = message->find(journal::kOutputNotRecorded);
  const auto recorded = message->substr(0, without_output);
  return full == recorded || (without_output != std::string::npos && full.starts_with(recorded)) ||
         (history.last_process().tried_rollback && full.contains(recorded));
}

/// The step whose error ended the run. If the run was stopped, or failed in several places: the current step, or the
/// last one that failed. nullptr: the failure was outside of all steps. Failed steps that a `try` or a budget of
/// failures accepted do not count.
const Step* step_at_fault(const History& history, const Error& error) {
  const auto later = [](const Step& one, const Step* other) {
    return other == nullptr || std::max(one.ended, one.begun) > std::max(other->ended, other->begun);
  };
  const bool in_many = error.code() == "group.failed" || error.code() == "procedure.tolerated";
  const Step* failed = nullptr;
  const Step* under_way = nullptr;
  for (const auto& [path, step] : history.steps()) {
    if (step.finished() || journal::is_cleanup(path)) continue;
    if (journal::is_coordinator_step(history, path)) continue;
    if (failed_with(history, step, error) && later(step, failed)) failed = &step;
    if ((in_many || step.state != "failed") && later(step, under_way)) under_way = &step;
  }
  return failed != nullptr ? failed : under_way;
}

/// The step that failed first, if the rollback after it failed, too; nullptr: none.
const Step* step_before_rollback(const History& history, const Error& error) {
  const auto* at_fault = step_at_fault(history, error);
  if (at_fault == nullptr || !journal::is_undo(at_fault->path)) return nullptr;
  for (const auto& [path, step] : history.steps()) {
    const bool is_undo = journal::is_undo(path);
    if (!is_undo && step.state == "failed" && failed_with(history, step, error)) return &step;
  }
  return nullptr;
}

/// The end of one output of the change's command. `old_name`: of the field, in older journals.
std::string stream_of(const Change& change, const char* name, const char* old_name) {
  constexpr std::size_t kMost = 400;
  const auto* detail = change.error ? change.error->field("detail") : nullptr;
  const std::optional<Value> source = detail == nullptr ? change.result : std::optional<Value>(*detail);
  const auto* text = text_in(source, name);
  if (text == nullptr) text = text_in(source, old_name);
  if (text == nullptr) return {};
  return text->size() > kMost ? "..." + text->substr(text->size() - kMost) : *text;
}
std::string stdout_of(const Change& change) {
  return stream_of(change, "stdout", "output") + stream_of(change, "stdout_tail", "stdout_tail");
}
std::string stderr_of(const Change& change) {
  return stream_of(change, "stderr", "errors") + stream_of(change, "stderr_tail", "stderr_tail");
}

ValueList undone(const History& history) {
  ValueList paths;
  if (!history.is_bound_to_rollback()) return paths;
  for (const auto& [path, step] : history.steps()) {
    if (journal::is_undo(path) && step.finished() && !step.is_of_block)
      paths.emplace_back(path.substr(journal::kUndoStep.size()));
  }
  return paths;
}

/// True if the rollback has done all that was not skipped.
bool has_ended_rollback(const History& history) {
  return history.rolled_back() || (history.rolling_back() && history.state() == "partial");
}

/// Steps of a rolled-back run that sent a change and had no undo. A clean-up may have reverted some of them; that is
/// not recorded.
ValueList not_taken_back(const History& history) {
  ValueList paths;
  if (!has_ended_rollback(history)) return paths;
  for (const auto& [path, step] : history.steps()) {
    const std::string undo_path = std::string(journal::kUndoStep) + step.path;
    const bool is_pending = std::ranges::any_of(history.pending(), [&undo_path](const journal::Pending& work) {
      return journal::is_within(undo_path, work.path);
    });
    if (!is_pending && journal::lacks_undo(history, step)) paths.emplace_back(path);
  }
  return paths;
}

/// The steps that have used an input before it was edited (stdlib/internal/inputs/old_content.lua).
Value old_content(RunJournal& run) {
  const auto* fact = run.history().rolled_back() ? nullptr : notes::find(run.history(), notes::kOldContent);
  auto steps = fact == nullptr || fact->field("value") == nullptr ? Value() : run.value_of(*fact->field("value"));
  return steps.get_if<ValueList>() == nullptr ? Value(ValueList()) : steps;
}

/// Joins the lists in the records of a note; a fleet has one for each shard. `field`: of the value.
ValueList joined_facts(RunJournal& run, const notes::Note& note, std::string_view field = {}) {
  ValueList all;
  for (const auto* fact : notes::find_all(run.history(), note)) {
    const auto* stored = fact->field("value");
    const auto value = stored == nullptr ? Value() : run.value_of(*stored);
    const auto* part = field.empty() ? &value : value.field(field);
    if (const auto* list = part == nullptr ? nullptr : part->get_if<ValueList>())
      all.insert(all.end(), list->begin(), list->end());
  }
  return all;
}

bool has_ended(const History& history) {
  const auto state = history.state();
  return state == "done" || state == "rolled_back" || state == "partial";
}

/// A list of the last comparison (stdlib/internal/journal/last_comparison.lua). Empty unless the run has ended with it.
ValueList compared(RunJournal& run, std::string_view list) {
  return has_ended(run.history()) ? joined_facts(run, notes::kComparison, list) : ValueList();
}

ValueList handlers_left_due(RunJournal& run) {
  return run.history().is_bound_to_rollback() ? ValueList() : joined_facts(run, notes::kHandlersLeftDue);
}

/// The manual tasks in their order, without those that a rollback has undone, and without these undos.
ValueList by_hand(const History& history) {
  auto paths = history.done_by_hand();
  std::erase_if(paths, [&history](const std::string& path) {
    const auto* undo = journal::is_undo(path) ? history.step(path) : history.undo_of(path);
    return undo != nullptr && undo->state == "done";
  });
  std::ranges::sort(paths, {}, [&history](const std::string& path) { return history.answer(path)->record; });
  return text_list(paths);
}

/// What a finished rollback has left as it is (stdlib/internal/process/obstacles.lua): {what, reason, step}.
ValueList not_restored(RunJournal& run) {
  return has_ended_rollback(run.history()) ? joined_facts(run, notes::kNotRestored) : ValueList();
}

/// True if a person has changed something at the prompt of a failed step. No rollback takes that back.
bool has_typed_changes(RunJournal& run) {
  return std::ranges::any_of(journal::read_records_for_resume(run.folder()), [&run](const journal::Record& record) {
    if (!is_typed(record)) return false;
    const auto* change = run.history().change(record.count("id"));
    return record.kind == "shell" || (change != nullptr && change->sent());
  });
}

/// True if the run is rolled back, but some of its changes are still in place.
bool changes_remain(RunJournal& run) {
  const auto& history = run.history();
  return has_ended_rollback(history) &&
         (!history.pending().empty() || !not_taken_back(history).empty() || !by_hand(history).empty() ||
          !not_restored(run).empty() || has_typed_changes(run));
}

/// The state of the run for ending_text. It comes from memory, because a full disk may have cut the journal short.
ValueMap run_facts(const char* kind, const journal::RunFolder& folder, const History& history) {
  return {{"kind", kind},
          {"folder", folder_table(folder)},
          {"state", history.state()},
          {"unfinished", history.unfinished()},
          {"has_acted", history.has_acted()},
          {"rolled_back", history.rolled_back()},
          {"rolling_back", history.rolling_back()},
          {"has_ended_rollback", has_ended_rollback(history)},
          {"tried_rollback", history.last_process().tried_rollback},
          {"undone", undone(history)},
          {"not_undone", not_taken_back(history)},
          {"by_hand", by_hand(history)},
          {"commands", next_commands(folder, history)}};
}

/// The last lines if ending_text has none.
std::string plain_ending(const journal::RunFolder& folder, const History& history) {
  std::string text = "The run " + folder.id + " is " + (history.unfinished() ? "not finished" : history.state()) +
                     ". `" + program_for_runs() + " show " + folder.id + "` shows its steps.\n";
  for (const auto& next : command_list(next_commands(folder, history)))
    text += "  " + text_field(next, "purpose") + ": " + text_field(next, "command") + "\n";
  return text;
}

Value commands_of(const std::optional<EndingText>& ending, const journal::RunFolder& folder, const History& history) {
  return ending ? ending->commands : command_list(next_commands(folder, history));
}

/// What the run has left otherwise than it should be.
void add_remains(ValueMap& report, RunJournal& run) {
  report.emplace_back("left", has_ended(run.history()) ? joined_facts(run, notes::kLeft) : ValueList());
  report.emplace_back("not_undone", not_taken_back(run.history()));
  report.emplace_back("not_restored", not_restored(run));
  report.emplace_back("changes_remain", changes_remain(run));
  report.emplace_back("old_content", old_content(run));
  report.emplace_back("differences", compared(run, "differences"));
  report.emplace_back("not_checked", compared(run, "not_checked"));
}

/// What is left to do.
void add_open_work(ValueMap& report, const History& history, const std::string& command, Value commands) {
  report.emplace_back("by_hand", by_hand(history));
  report.emplace_back("owed", owed_paths(history));
  report.emplace_back("command", command);
  report.emplace_back("pending", journal::pending_list(history.pending()));
  report.emplace_back("commands", std::move(commands));
}

Value change_document(Change change) {
  change.description.clear();  // programs get the call itself
  return ValueMap{{"call", call_text(change)}, {"subject", change.subject}, {"state", change.state()}};
}

Value document(const Outcome& outcome, RunJournal& run, const std::string& advice, Value commands) {
  const auto& history = run.history();
  auto fields = *journal::error_fields(outcome.error).get_if<ValueMap>();
  fields.emplace_back("at", outcome.at);
  fields.emplace_back("advice", advice);
  fields.emplace_back("exit_code", outcome.exit_code);
  ValueMap report{{"run", run.folder().id}, {"state", history.state()}, {"error", std::move(fields)}};
  const auto* targets = history.start() == nullptr ? nullptr : history.start()->field("targets");
  report.emplace_back("targets", targets == nullptr ? Value(ValueList()) : *targets);
  if (const auto* step = step_at_fault(history, outcome.error)) {
    ValueList changes;
    for (const auto id : step->changes) changes.push_back(change_document(*history.change(id)));
    const auto attempt = history.attempt_changes(*step);
    ValueMap at_fault{{"path", step->path}, {"at", step->at}, {"changes", std::move(changes)}};
    if (step->seen) at_fault.emplace_back("seen", *step->seen);
    if (!attempt.empty()) {
      const auto output = stdout_of(*attempt.back());
      const auto errors = stderr_of(*attempt.back());
      at_fault.emplace_back("output", errors.empty() ? output : errors);
      if (!output.empty() && !errors.empty()) at_fault.emplace_back("stdout", output);
    }
    report.emplace_back("step", std::move(at_fault));
  }
  report.emplace_back("undone", undone(history));
  add_remains(report, run);
  add_open_work(report, history, next_command(run.folder(), history), std::move(commands));
  return report;
}

}  // namespace

void report_end(RunJournal& run, const std::string& state, const Value& value, const SessionOptions& session,
                const Error* overlooked, Runtime& runtime) {
  const auto& history = run.history();
  // The usual end has no text, and should not cost a second read of the journal.
  const bool is_silent = state == "done" && !history.unfinished() &&
                         notes::find(history, notes::kForeignBlocks) == nullptr &&
                         notes::find(history, notes::kLeft) == nullptr;
  auto facts = run_facts("end", run.folder(), history);
  facts.emplace_back("ended_as", state);
  const auto ending = is_silent ? std::nullopt : ending_text(std::move(facts), nullptr, session, runtime);
  if (session.json) {
    ValueMap fields;
    add_remains(fields, run);
    fields.emplace_back("due_handlers", handlers_left_due(run));
    const auto command = history.owed().empty() && state != "partial" ? "" : next_command(run.folder(), history);
    add_open_work(fields, history, command, commands_of(ending, run.folder(), history));
    if (overlooked != nullptr) fields.emplace_back("error", journal::error_fields(*overlooked));
    // The result has other masks than the rest.
    standard_output().write_verbatim(R"({"run":)" + json_text(run.folder().id) + R"(,"state":)" + json_text(state) +
                                     R"(,"result":)" + json_of_result(value) + "," +
                                     redact(json_text(fields)).substr(1) + "\n");
  }
  const auto text = is_silent ? "" : ending ? ending->text : plain_ending(run.folder(), history);
  if (!text.empty()) say(text);
}

void report_refusal(const Outcome& outcome, const journal::RunFolder& folder, const SessionOptions& session,
                    Runtime& runtime) {
  auto history = journal::history_with_shards(folder);
  history.note_process_gone();
  const auto ending = ending_text(run_facts("refusal", folder, history), &outcome, session, runtime);
  report_as(ending, outcome, session, runtime,
            {{"run", folder.id},
             {"state", (history.result() == nullptr ? "killed while " : "") + history.state()},
             {"command", next_command(folder, history)},
             {"pending", journal::pending_list(history.pending())},
             {"commands", commands_of(ending, folder, history)}});
  if (!ending) say(plain_ending(folder, history));
}

void report_failure(const Outcome& outcome, RunJournal& run, const SessionOptions& session, Runtime& runtime) {
  const auto& history = run.history();
  auto facts = run_facts("failure", run.folder(), history);
  if (const auto* step = step_at_fault(history, outcome.error)) facts.emplace_back("step", step->path);
  if (const auto* step = step_before_rollback(history, outcome.error)) facts.emplace_back("first_step", step->path);
  if (const auto lost = run.copy_failure(); lost && lost->code() == "journal.copy_taken")
    facts.emplace_back("continues_on", run.copy_target());
  const auto ending = ending_text(std::move(facts), &outcome, session, runtime);
  if (session.json) {
    const auto advice = advice_for(outcome.error, runtime);
    const auto commands = commands_of(ending, run.folder(), history);
    standard_output().write_verbatim(redact(json_text(document(outcome, run, advice, commands))) + "\n");
  }
  auto without_json = session;
  without_json.json = false;
  report_as(ending, outcome, without_json, runtime, {});
  if (!ending) say(plain_ending(run.folder(), history));
}

}  // namespace opshost::cli
