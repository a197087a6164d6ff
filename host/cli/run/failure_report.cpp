#include "host/cli/run/failure_report.hpp"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/run/advice.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/change_text.hpp"
#include "host/runtime/journal/doubt.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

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
         (history.last_process().tried_rollback && full.find(recorded) != std::string::npos);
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
    if (step.finished() || path.starts_with(journal::kCleanupStep)) continue;
    if (journal::is_fleet(history) && journal::is_coordinator_step(path)) continue;
    if (failed_with(history, step, error) && later(step, failed)) failed = &step;
    if ((in_many || step.state != "failed") && later(step, under_way)) under_way = &step;
  }
  return failed != nullptr ? failed : under_way;
}

/// The step that failed first, if the rollback after it failed, too; nullptr: none.
const Step* step_before_rollback(const History& history, const Error& error) {
  const auto* at_fault = step_at_fault(history, error);
  if (at_fault == nullptr || !at_fault->path.starts_with(journal::kUndoStep)) return nullptr;
  for (const auto& [path, step] : history.steps()) {
    const bool is_undo = path.starts_with(journal::kUndoStep);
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
std::string stdout_of(const Change& change) { return stream_of(change, "stdout", "output"); }
std::string stderr_of(const Change& change) { return stream_of(change, "stderr", "errors"); }

/// The output as indented lines. Empty if the message `shown` has all of them.
std::string stream_text(const std::string& title, const std::string& output, const std::string& shown) {
  std::string text = "  last " + title + ":\n";
  bool is_shown = output.empty() || !shown.empty();
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();  // as dpkg writes its lines
    text += "    " + printable(line) + "\n";
    is_shown = is_shown && (shown.find(line) != std::string::npos || shown.find(printable(line)) != std::string::npos);
  }
  return is_shown ? "" : text;
}

std::string output_text(const Change& change, const std::string& shown) {
  const auto output = stdout_of(change);
  const auto errors = stderr_of(change);
  if (output.empty() || errors.empty()) return stream_text("output", output + errors, shown);
  return stream_text("stdout", output, shown) + stream_text("stderr", errors, shown);
}

/// `shown`: the message above it, whose output is not repeated.
std::string step_text(const History& history, const Step& step, const std::string& shown) {
  std::string text = "Step: " + step.path + (step.at.empty() ? "" : "  (" + step.at + ")") + "\n";
  const Change* last = nullptr;
  for (std::size_t i = 0; i < step.changes.size(); ++i) {
    last = history.change(step.changes[i]);
    text += "  " + call_text(*last) + ": " + last->state() +
            (i < step.first_of_attempt ? " (in an earlier attempt)" : "") + "\n";
  }
  return text + (last == nullptr ? "  it sent no change\n" : output_text(*last, shown));
}

ValueList undone(const History& history) {
  ValueList paths;
  if (!history.is_bound_to_rollback()) return paths;
  for (const auto& [path, step] : history.steps()) {
    if (path.starts_with(journal::kUndoStep) && step.finished() && !step.is_of_block)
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
    const bool is_own = !path.starts_with(journal::kUndoStep) && !path.starts_with(journal::kCleanupStep) &&
                        !(journal::is_fleet(history) && journal::is_coordinator_step(path));
    const bool undone = history.steps().contains(std::string(journal::kUndoStep) + path);
    const std::string undo_path = std::string(journal::kUndoStep) + step.path;
    const bool is_pending = std::ranges::any_of(history.pending(), [&undo_path](const journal::Pending& work) {
      return journal::is_within(undo_path, work.path);
    });
    if (is_own && !step.is_of_block && !undone && !is_pending && history.changed(step)) paths.emplace_back(path);
  }
  return paths;
}

/// The steps that have used an input before it was edited (stdlib/internal/inputs/old_content.lua).
Value old_content(RunJournal& run) {
  const auto* fact = run.history().rolled_back() ? nullptr : run.history().recorded("fact", "steps with old content");
  auto steps = fact == nullptr || fact->field("value") == nullptr ? Value() : run.value_of(*fact->field("value"));
  return steps.get_if<ValueList>() == nullptr ? Value(ValueList()) : steps;
}

/// Joins the lists in the facts that begin with `prefix`; a fleet has one fact for each shard. `field`: of the value.
ValueList joined_facts(RunJournal& run, const std::string& prefix, std::string_view field = {}) {
  ValueList all;
  const auto& facts = run.history().recorded();
  const auto key = "fact:" + prefix;
  for (auto at = facts.lower_bound(key); at != facts.end() && at->first.starts_with(key); ++at) {
    const auto* stored = at->second.field("value");
    const auto value = stored == nullptr ? Value() : run.value_of(*stored);
    const auto* part = field.empty() ? &value : value.field(field);
    if (const auto* list = part == nullptr ? nullptr : part->get_if<ValueList>())
      all.insert(all.end(), list->begin(), list->end());
  }
  return all;
}

/// A list of the last comparison (stdlib/internal/history/comparison.lua). Empty unless the run has ended with it.
ValueList compared(RunJournal& run, std::string_view list) {
  const auto state = run.history().state();
  const bool has_ended = state == "done" || state == "rolled_back" || state == "partial";
  return has_ended ? joined_facts(run, "result of the last comparison", list) : ValueList();
}

ValueList handlers_left_due(RunJournal& run) {
  return run.history().is_bound_to_rollback() ? ValueList() : joined_facts(run, "handlers left due");
}

/// The manual tasks in their order, without those that a rollback has undone, and without these undos.
ValueList by_hand(const History& history) {
  auto paths = history.done_by_hand();
  std::erase_if(paths, [&history](const std::string& path) {
    const auto undo =
        history.steps().find(path.starts_with(journal::kUndoStep) ? path : std::string(journal::kUndoStep) + path);
    return undo != history.steps().end() && undo->second.state == "done";
  });
  std::ranges::sort(paths, {}, [&history](const std::string& path) { return history.answer(path)->record; });
  return text_list(paths);
}

/// What a person changed at the prompt of a failed step, one line each. No rollback takes that back.
std::string typed_remains(RunJournal& run) {
  const auto& history = run.history();
  std::string text;
  if (!has_ended_rollback(history)) return text;
  for (const auto& record : journal::read_records(run.folder())) {
    if (!is_typed(record)) continue;
    if (record.kind == "shell") {
      text += "  !" + printable(record.text("line")) + "\n";
    } else if (const auto* change = history.change(record.count("id")); change != nullptr && change->sent()) {
      text += "  " + call_text(*change) + "\n";
    }
  }
  return text.empty() ? text : "What was typed at the repair prompt is not rolled back; undo it by hand:\n" + text;
}

/// True if the run is rolled back, but some of its changes are still in place.
bool changes_remain(RunJournal& run) {
  const auto& history = run.history();
  return has_ended_rollback(history) && (!history.pending().empty() || !not_taken_back(history).empty() ||
                                         !by_hand(history).empty() || !typed_remains(run).empty());
}

/// ", except for ...": refers to the lists above it that have changes which are still in place. Empty: there are none.
std::string remains_text(RunJournal& run) {
  const auto& history = run.history();
  std::string text;
  const auto add = [&text](bool has_any, const char* what) {
    if (has_any) text += (text.empty() ? ", except for " : " and ") + std::string(what);
  };
  add(!not_taken_back(history).empty(), "the steps without an `undo`");
  add(!by_hand(history).empty(), "the manual steps");
  add(!typed_remains(run).empty(), "what was typed at the repair prompt");
  add(!history.pending().empty(), "the pending undos");
  return text;
}

std::string targets_text(const History& history) {
  constexpr std::size_t kMostNamed = 20;
  if (history.start() == nullptr) return {};
  const auto targets = journal::targets_of(*history.start());
  if (targets.size() > kMostNamed) return " on " + std::to_string(targets.size()) + " hosts";
  std::string text;
  for (const auto& target : targets) text += (text.empty() ? " on " : ", ") + target;
  return text;
}

ValueList owed(const History& history) {
  ValueList list;
  for (const auto* cleanup : history.owed()) list.emplace_back(cleanup->path);
  return list;
}

std::string names(const ValueList& list) {
  std::string text;
  for (const auto& name : list) text += (text.empty() ? "\"" : ", \"") + *name.get_if<std::string>() + "\"";
  return text;
}

/// At a terminal only the first ones, so that the error stays on the screen.
std::string some_names(const ValueList& list) {
  constexpr std::size_t kMost = 10;
  if (list.size() <= kMost || !is_terminal(STDERR_FILENO)) return names(list);
  return names(ValueList(list.begin(), list.begin() + kMost)) + " and " + std::to_string(list.size() - kMost) + " more";
}

/// The error of each owed clean-up that was tried.
std::string owed_text(const History& history) {
  std::string text;
  for (const auto* cleanup : history.owed()) {
    const auto* message = text_in(cleanup->error, "message");
    const auto* code = text_in(cleanup->error, "code");
    const auto block = block_of(*cleanup);
    if (message != nullptr && code != nullptr)
      text += "  " + (block.empty() ? cleanup->path : block) + ": " + printable(*message) + " [" + *code + "]\n";
  }
  return text;
}

std::string command(RunJournal& run) { return next_command(run.folder(), run.history()); }

std::string commands_text(const std::vector<NextCommand>& commands) {
  std::string text;
  for (auto [action, purpose, line] : commands) {
    purpose.front() = static_cast<char>(std::toupper(purpose.front()));
    text += printable(purpose + ": " + line) + "\n";
  }
  return text;
}

std::string pending_text(const History& history) {
  std::string text;
  for (const auto& work : history.pending())
    text += printable("Pending: \"" + work.path + "\", skipped by " + work.by) + "\n";
  return text;
}

/// The host in a parameter whose name cannot be resolved; "": none.
std::string unknown_target(const History& history, const Error& error) {
  if (history.start() == nullptr) return {};
  for (const auto& target : journal::targets_of(*history.start())) {
    const auto name = describe(Value(target));
    for (const char* words : {"the name ", "the question for "}) {
      if (error.message().find(words + name) != std::string::npos) return name;
    }
  }
  return {};
}

std::string run_text(RunJournal& run, const Error& error) {
  const auto& history = run.history();
  std::string text;
  if (const auto list = undone(history); !list.empty()) text += "Undone: " + some_names(list) + "\n";
  if (const auto list = not_taken_back(history); !list.empty()) text += "No `undo` ran for: " + names(list) + "\n";
  ValueList cleanups;
  ValueList blocks;
  for (const auto* cleanup : history.owed()) {
    const auto block = block_of(*cleanup);
    block.empty() ? cleanups.emplace_back(cleanup->path) : blocks.emplace_back(block);
  }
  if (!blocks.empty()) text += "Still in effect: " + names(blocks) + "\n";
  if (!cleanups.empty()) text += "Pending: the clean-up " + names(cleanups) + "\n";
  text += owed_text(history);
  if (const auto list = by_hand(history); !list.empty()) text += "Done by hand: " + names(list) + "\n";
  text += typed_remains(run) + pending_text(history);
  const auto named = "The run " + run.folder().id + targets_text(history);
  if (const auto lost = run.copy_failure(); lost && lost->code() == "journal.copy_taken")
    return text + named + " continues from its journal on " + run.copy_target() + ".\n";
  const auto next = command(run);
  if (history.rolled_back()) {
    return text + named + " was rolled back" + remains_text(run) + "." +
           (next.empty() ? "" : " Run its pending clean-ups: " + next) + "\n";
  }
  const auto commands = commands_text(next_commands(run.folder(), history));
  if (history.last_process().tried_rollback && !history.rolling_back()) text += "Nothing was undone.\n";
  if (history.state() == "done") return text + named + " is still done.\n" + commands;
  if (!history.unfinished())
    return text + named + " has changed nothing; fix the cause, then run it again.\n" + commands;
  if (error.code() == "procedure.tolerated" && error.message().ends_with(kNeedsNewRun) && owed(history).empty())
    return text + named + " is not finished. End it with: opshost abandon " + run.folder().id + " --reason TEXT\n";
  if (error.message().find(kAdvisesAbandon) != std::string::npos && owed(history).empty())
    return text + named + " is not finished.\n";
  text += named + " is not finished. " + commands;
  if (const auto* plan = history.plan(); plan != nullptr && !history.rolling_back())
    text += "A resume must still match the plan " + text_field(*plan, "name") + "; --as-planned gives it a new one.\n";
  const auto unknown = unknown_target(history, error);
  if (unknown.empty()) return text;
  return text + "A resume keeps the hosts. If " + unknown + " is misspelt, abandon the run: opshost abandon " +
         run.folder().id + " --reason TEXT\n";
}

Value change_document(Change change) {
  change.description.clear();  // programs get the call itself
  return ValueMap{{"call", call_text(change)}, {"subject", change.subject}, {"state", change.state()}};
}

Value document(const Outcome& outcome, RunJournal& run, const std::string& advice) {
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
  report.emplace_back("not_undone", not_taken_back(history));
  report.emplace_back("changes_remain", changes_remain(run));
  report.emplace_back("old_content", old_content(run));
  report.emplace_back("differences", compared(run, "differences"));
  report.emplace_back("not_checked", compared(run, "not_checked"));
  report.emplace_back("by_hand", by_hand(history));
  report.emplace_back("owed", owed(history));
  report.emplace_back("command", command(run));
  report.emplace_back("pending", journal::pending_list(history.pending()));
  report.emplace_back("commands", command_list(next_commands(run.folder(), history)));
  return report;
}

}  // namespace

void report_end(RunJournal& run, const std::string& state, const Value& value, const SessionOptions& session,
                const Error* overlooked) {
  auto& history = run.history();
  const auto list = owed(history);
  if (session.json) {
    ValueMap fields{{"run", run.folder().id},
                    {"state", state},
                    {"result", value},
                    {"not_undone", not_taken_back(history)},
                    {"changes_remain", changes_remain(run)},
                    {"old_content", old_content(run)},
                    {"differences", compared(run, "differences")},
                    {"not_checked", compared(run, "not_checked")},
                    {"due_handlers", handlers_left_due(run)},
                    {"by_hand", by_hand(history)},
                    {"owed", list},
                    {"command", list.empty() && state != "partial" ? "" : command(run)},
                    {"pending", journal::pending_list(history.pending())},
                    {"commands", command_list(next_commands(run.folder(), history))}};
    if (overlooked != nullptr) fields.emplace_back("error", journal::error_fields(*overlooked));
    standard_output().write(json_text(fields) + "\n");
  }
  if (state == "partial") return say(run_text(run, Outcome().error));
  // For a person at the terminal: undone steps have no other output.
  if (const auto taken = undone(history); state == "rolled_back" && !taken.empty())
    log(Level::info, "the run " + run.folder().id + " is rolled back: " + some_names(taken));
  if (const auto kept = not_taken_back(history); !kept.empty()) {
    say("opshost: the run " + run.folder().id +
        " is rolled back, but no `undo` ran for these steps. Their changes remain, unless a "
        "clean-up reverted them: " +
        names(kept) + "\n");
  }
  if (const auto hands = by_hand(history); history.rolled_back() && !hands.empty()) {
    say("opshost: the run " + run.folder().id + " is rolled back, except for manual steps: " + names(hands) +
        ". Undo them by hand\n");
  }
  if (const auto typed = typed_remains(run); !typed.empty())
    say(typed + "opshost: the run " + run.folder().id + " is rolled back" + remains_text(run) + "\n");
  // After a clean-up the run itself may wait for a resume. Pipes get what they always got.
  if (list.empty() && history.unfinished() && is_terminal(STDERR_FILENO))
    say("The run " + run.folder().id + " is not finished. " + commands_text(next_commands(run.folder(), history)));
  if (list.empty()) return;
  say("opshost: the run " + run.folder().id + " is " + state + ", but has the pending clean-up " + names(list) +
      ". Run it with: " + program_for_runs() + " cleanup " + run.folder().id + "\n" + owed_text(history));
}

namespace {

/// Other steps about which a resume may have to ask. Only for a person at the terminal.
std::string doubts_text(const History& history, const Step* at_fault) {
  if (!is_terminal(STDERR_FILENO) || history.rolling_back()) return {};
  ValueList paths;
  for (const auto& [path, step] : history.steps()) {
    const bool is_own = path.starts_with(journal::kCleanupStep) || path.starts_with(journal::kUndoStep);
    if (is_own || &step == at_fault || step.settled()) continue;
    const bool is_asked = step.given_up ? journal::is_in_doubt(history, step)
                                        : journal::verdict_of(history, step) == journal::Verdict::ask;
    if (is_asked) paths.emplace_back(path);
  }
  return paths.empty() ? "" : "Also in doubt: " + some_names(paths) + "\n";
}

/// False for a failure of the site, also if the script reports it with error().
bool is_bug_in_script(const Outcome& outcome) {
  const auto& error =
      outcome.error.code() == "group.failed" && outcome.error.cause() ? *outcome.error.cause() : outcome.error;
  const auto has = [&error](const char* text) { return error.message().find(text) != std::string::npos; };
  if (error.code() == "script.error") return has("attempt to ") || has("bad argument") || has("assertion failed");
  return outcome.exit_code == static_cast<int>(ExitCode::script_error);
}

}  // namespace

void report_refusal(const Outcome& outcome, const journal::RunFolder& folder, const SessionOptions& session,
                    Runtime& runtime) {
  auto history = journal::history_with_shards(folder);
  history.note_process_gone();
  auto commands = next_commands(folder, history);
  const bool blocks_resume = outcome.error.detail().field("blocks_resume") != nullptr;
  for (auto& next : commands) {
    const bool is_checked = next.command.find(" --rollback") != std::string::npos || history.rolling_back() ||
                            (blocks_resume && next.command.find(" resume ") != std::string::npos);
    if (is_checked && outcome.error.detail().field("later_runs") != nullptr) next.command += " --ignore-later-runs";
  }
  auto reported = outcome;
  if (!is_bug_in_script(outcome)) reported.traceback.clear();
  report(reported, session, runtime,
         {{"run", folder.id},
          {"state", (history.result() == nullptr ? "killed while " : "") + history.state()},
          {"command", next_command(folder, history)},
          {"pending", journal::pending_list(history.pending())},
          {"commands", command_list(commands)}});
  // A question names the option that answers it; the same command without it would ask again.
  if (history.unfinished() && outcome.error.code() != "answer.needed")
    say("The run " + folder.id + " is not finished. " + commands_text(commands));
}

void report_failure(const Outcome& outcome, RunJournal& run, const SessionOptions& session, Runtime& runtime) {
  const auto advice = advice_for(outcome.error, runtime);
  if (session.json) standard_output().write(json_text(document(outcome, run, advice)) + "\n");
  // A log also gets the calls of the script that led to the error.
  const bool is_brief = is_terminal(STDERR_FILENO) && !session.verbose;
  // A question quotes the command and not its output, also if both have the same words.
  const bool shows_output = session.verbose || (!is_brief && outcome.error.code() == "answer.needed");
  const auto shown = shows_output ? std::string() : outcome.error.message();
  auto reported = outcome;
  if (is_brief && !is_bug_in_script(outcome)) reported.traceback.clear();
  report_text(reported, session, runtime);
  std::string text;
  if (const auto* first = step_before_rollback(run.history(), outcome.error))
    text += step_text(run.history(), *first, shown);
  const auto* step = step_at_fault(run.history(), outcome.error);
  if (step != nullptr) text += step_text(run.history(), *step, shown);
  text += doubts_text(run.history(), step);
  say(text + run_text(run, outcome.error));
}

}  // namespace opshost::cli
