// The history of the current run, for procedures in stdlib.
#include <algorithm>

#include "host/runtime/journal/doubt.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

journal::History& history_of(const Context* context) { return run_of(context).history(); }

/// The whole value of a record's field; null: the record has no such field.
Value whole(const std::optional<Value>& field, const Context* context) {
  return field ? run_of(context).value_of(*field) : Value();
}

/// Null unless the step's last change is a command that ran and failed.
Value failed_exit_code(const journal::History& history, const journal::Step& step) {
  if (step.changes.empty()) return {};
  const auto& error = history.change(step.changes.back())->error;
  const Value* detail = error ? error->field("detail") : nullptr;
  const Value* code = detail == nullptr ? nullptr : detail->field("exit_code");
  return code == nullptr ? Value() : *code;
}

/// True if a change of the step has succeeded, or if the step counts as done in spite of a failed one.
bool has_effect(const journal::History& history, const journal::Step& step) {
  if (step.ever_finished) return history.changed(step);
  return std::ranges::any_of(step.changes, [&history](journal::ChangeId id) {
    const auto& change = *history.change(id);
    // The script may accept any exit code, and judge it itself.
    const Value* code = change.result ? change.result->field("exit_code") : nullptr;
    return change.answered && !change.error && (code == nullptr || describe(*code) == "0");
  });
}

/// The number in the key of a question. A resume does not read all changes of ctx:batches, so there it is the id of the
/// last one. stdlib/internal/operator/next_commands.lua prints the same number.
std::uint64_t sent_number(const journal::History& history, const journal::Step& step) {
  const auto is_sent = [&history](journal::ChangeId id) { return history.change(id)->sent(); };
  if (journal::notes::find(history, journal::notes::kBatchCursor, step.path) == nullptr)
    return static_cast<std::uint64_t>(std::ranges::count_if(step.changes, is_sent));
  const auto last = std::ranges::find_last_if(step.changes, is_sent);
  return last.empty() ? 0 : last.front();
}

std::optional<Fields> step_state(const std::string& path, const Context* context) {
  auto& history = history_of(context);
  auto* step = history.step(path);
  if (step == nullptr) return std::nullopt;
  step->visited = true;
  return Fields{{"state", step->state},
                {"began", step->began_at},
                {"order_time", step->first_order_time},
                {"verdict", journal::verdict_of(history, *step)},
                {"finished", step->finished()},
                {"settled", step->settled()},
                {"reopened", step->reopened},
                {"was_done", step->was_done},
                {"given_up", step->given_up},
                {"in_doubt", journal::is_in_doubt(history, *step)},
                {"changed", history.changed(*step)},
                {"has_effect", has_effect(history, *step)},
                {"sent", sent_number(history, *step)},
                {"may_repeat", journal::may_repeat(history, *step)},
                {"acted", step->acted},
                {"attempts", step->attempts},
                {"ended", step->ended},
                {"first_begun", step->first_begun},
                {"attempted", step->attempted},
                {"ever_finished", step->ever_finished},
                {"is_whole", step->is_whole},
                {"reopened_at", step->reopened_at},
                {"last_change", step->changes.empty() ? step->begun : history.change(step->changes.back())->record},
                {"failed_exit_code", failed_exit_code(history, *step)},
                {"value", whole(step->value, context)},
                {"seen", whole(step->seen, context)}};
}

std::vector<Fields> recorded_steps(const std::string& prefix, const Context* context) {
  std::vector<Fields> list;
  const auto& history = history_of(context);
  const auto& steps = history.steps();
  for (auto at = steps.lower_bound(prefix); at != steps.end() && at->first.starts_with(prefix); ++at) {
    const auto& step = at->second;
    list.push_back({{"path", step.path},
                    {"first_begun", step.first_begun},
                    {"finished", step.finished()},
                    {"ever_finished", step.ever_finished},
                    {"changed", history.changed(step)},
                    {"has_effect", has_effect(history, step)},
                    {"given_up", step.given_up},
                    {"attempted", step.attempted},
                    {"is_whole", step.is_whole},
                    {"is_of_block", step.is_of_block},
                    {"handlers", ValueList(step.handlers.begin(), step.handlers.end())},
                    {"subjects", ValueList(step.subjects.begin(), step.subjects.end())}});
  }
  return list;
}

/// What the intent of a change says.
Fields intent_of(const journal::Change& change, const Context* context) {
  return {{"record", change.record},   {"step", change.step},
          {"called", change.function}, {"subject", change.subject},
          {"at", change.at},           {"arguments", run_of(context).value_of(change.arguments)}};
}

Fields change_intent(std::size_t id, const Context* context) {
  const auto* change = history_of(context).change(id);
  check_native_use(change != nullptr, "change_intent of a change that the journal does not have");
  return intent_of(*change, context);
}

std::vector<Fields> sent_changes(std::size_t after_record, const Context* context) {
  std::vector<Fields> list;
  const auto& changes = history_of(context).changes();
  for (auto at = changes.rbegin(); at != changes.rend() && at->second.record > after_record; ++at) {
    if (at->second.sent()) list.push_back(intent_of(at->second, context));
  }
  for (const auto& path : history_of(context).done_by_hand()) {
    const auto record = history_of(context).answer(path)->record;
    if (record > after_record) list.push_back({{"record", record}, {"step", path}});
  }
  return list;
}

Value pending_work(const Context* context) { return journal::pending_list(history_of(context).pending()); }

void check_rollback_allowed(const Context* context) {
  const auto& folder = run_of(context).folder();
  const auto check = [&folder](const journal::History& history) {
    if (auto refusal = journal::refusal_of(journal::Action::rollback, history, folder.id)) throw Error(*refusal);
  };
  journal::is_fleet(history_of(context)) ? check(journal::history_with_shards(folder)) : check(history_of(context));
}

std::string attempt_text(const std::string& path, const Context* context) {
  auto& history = history_of(context);
  const auto* step = history.step(path);
  std::string text;
  if (step == nullptr) return text;
  for (const auto* change : history.attempt_changes(*step)) text += "  " + change_text(*change) + "\n";
  return text;
}

std::vector<Fields> completed_changes(const std::string& path, const Context* context) {
  std::vector<Fields> changes;
  auto& history = history_of(context);
  const auto* step = history.step(path);
  if (step == nullptr) return changes;
  for (const auto id : step->changes) {
    const auto* change = history.change(id);
    if (change->answered && !change->error && change->record >= step->ended)
      changes.push_back(intent_of(*change, context));
  }
  return changes;
}

std::vector<Fields> unanswered_changes(const Context* context) {
  std::vector<Fields> changes;
  for (const auto& [id, change] : history_of(context).changes()) {
    const auto* step = history_of(context).step(change.step);
    if (change.answered || (step != nullptr && step->finished())) continue;
    changes.push_back(intent_of(change, context));
    changes.back().emplace("key", run_of(context).key_of(id));
  }
  return changes;
}

std::optional<Fields> recorded(const std::string& kind, const std::string& path,
                               const std::optional<std::string>& owner, const Context* context) {
  const auto& history = history_of(context);
  const auto* record = owner ? journal::notes::find(history, {kind, *owner, ""}, path) : history.recorded(kind, path);
  if (record == nullptr) return std::nullopt;
  Fields fields{{"record", record->number}};
  for (const auto& [name, value] : record->fields) fields.emplace(name, whole(value, context));
  return fields;
}

std::optional<Fields> answer(const std::string& path, const std::optional<std::string>& scope, const Context* context) {
  const auto* answer = history_of(context).answer(path);
  if (answer == nullptr) return std::nullopt;
  return Fields{{"value", whole(answer->value, context)},
                {"record", answer->record},
                {"text", answer->text},
                {"acted_upon", history_of(context).acted_upon(path, scope)}};
}

std::optional<std::string> cleanup_state(const std::string& path, const Context* context) {
  const auto& cleanups = history_of(context).cleanups();
  const auto found = cleanups.find(path);
  return found == cleanups.end() ? std::nullopt : std::optional(found->second.state);
}

bool has_own_change(const Context* context) { return history_of(context).has_own_change(); }

bool group_ended(const std::string& path, const Context* context) { return history_of(context).group_ended(path); }

std::vector<std::string> unvisited(const std::string& path, const Context* context) {
  return history_of(context).unvisited(path);
}

std::vector<std::string> reopened_within(const std::string& path, const Context* context) {
  return history_of(context).reopened(path);
}

void visit_within(const std::string& group, const Context* context) {
  auto& history = history_of(context);
  for (const auto& path : history.unvisited(group)) history.step(path)->visited = true;
}

bool has_steps_within(const std::string& group, const Context* context) {
  const auto& steps = history_of(context).steps();
  const auto next = steps.lower_bound(group + "/");
  return next != steps.end() && next->first.starts_with(group + "/");
}

std::vector<std::string> owed_cleanups(const Context* context) {
  std::vector<std::string> paths;
  for (const auto* cleanup : history_of(context).owed()) paths.push_back(cleanup->path);
  return paths;
}

std::vector<std::string> steps_to_undo(const Context* context) {
  auto& history = history_of(context);
  std::vector<std::string> paths;
  for (const auto& [path, step] : history.steps()) {
    const auto* undo = history.undo_of(path);
    if (journal::needs_undo(history, step) && (undo == nullptr || !undo->finished())) paths.push_back(path);
  }
  return paths;
}

bool is_logged(const std::string& path, const std::string& text, const Context* context) {
  return history_of(context).has_logged(path, text);
}

std::vector<std::string> manual_tasks(const Context* context) { return history_of(context).done_by_hand(); }

std::uint64_t journal_length(const Context* context) {
  return context->run == nullptr ? 0 : history_of(context).last_number();
}

bool rolling_back(const Context* context) { return history_of(context).rolling_back(); }

}  // namespace

void declare_history_natives(Module& natives) {
  declare_attempt_natives(natives);
  natives.observe("step_state", step_state, {{"path"}}, "The state of a step; nil: it never began");
  natives.observe("recorded_steps", recorded_steps, {{"prefix"}},
                  "The steps whose paths begin so; marks none as reached");
  natives.observe("sent_changes", sent_changes, {{"after_record"}}, "The later changes and manual steps, in any order");
  natives.observe("change_intent", change_intent, {{"id"}}, "The same fields for one change");
  natives.observe("pending_work", pending_work, {}, "{path, host, by} of all that the operator has skipped");
  natives.observe("check_rollback_allowed", check_rollback_allowed, {}, "Raise if the run's state allows no rollback");
  natives.observe("attempt_text", attempt_text, {{"path"}}, "The changes of a step's current attempt, one a line");
  natives.observe("completed_changes", completed_changes, {{"path"}},
                  "The successful changes of all attempts of a step since it last ended or failed");
  natives.observe("unanswered_changes", unanswered_changes, {},
                  "Changes in flight when a process of the run was killed, of steps that have not finished since");
  natives.observe("recorded", recorded, {{"kind"}, {"path"}, {"owner"}},
                  "The record of a try or require, or of a fact or mark with this owner");
  natives.observe("answer", answer, {{"path"}, {"scope"}}, "The recorded answer of a person");
  natives.observe("cleanup_state", cleanup_state, {{"path"}}, "registered, failed or ran; nil: not registered");
  natives.observe("has_own_change", has_own_change, {},
                  "False if only clean-ups and `begin` hooks have changed anything");
  natives.observe("group_ended", group_ended, {{"path"}}, "True if the group has ended");
  natives.observe("unvisited", unvisited, {{"path"}}, "Finished steps of the group that this process did not reach");
  natives.observe("reopened_within", reopened_within, {{"path"}}, "Steps of the group that a clean-up may have undone");
  natives.observe("visit_within", visit_within, {{"path"}}, "Mark the steps of the group as reached");
  natives.observe("has_steps_within", has_steps_within, {{"path"}}, "True if a step of the group has begun");
  natives.observe("owed_cleanups", owed_cleanups, {}, "The paths of the clean-ups that have yet to run");
  natives.observe("steps_to_undo", steps_to_undo, {}, "The paths of the steps that sent a change and are not undone");
  natives.observe("is_logged", is_logged, {{"path"}, {"text"}}, "True if an earlier process has logged this text");
  natives.observe("manual_tasks", manual_tasks, {}, "The paths of the manual tasks that a person has confirmed");
  natives.observe("journal_length", journal_length, {}, "The number of the run's last record");
  natives.observe("rolling_back", rolling_back, {}, "True if the run began to roll back and has not finished");
}

}  // namespace opshost::lua
