// Journals as Lua tables; stdlib/internal/journal/run.lua describes the fields. A folder is {id, path}.
#include <fnmatch.h>

#include "host/cli/history/abandon.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/copy/receiver.hpp"
#include "host/runtime/journal/doubt.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/last_run.hpp"
#include "host/runtime/journal/store/remove_runs.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/journal/store/target_lock.hpp"
#include "host/runtime/journal/stored_messages.hpp"
#include "host/runtime/journal/subject_host.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::cli {

namespace {

using journal::Record;
using journal::RunFolder;

RunFolder folder_of(const Any& table) { return {text_field(table, "id"), text_field(table, "path")}; }
Value decoded(const std::optional<Value>& value) { return value ? journal::from_journal_form(*value) : Value(); }

/// Fields that may be stored in a file keep their journal form; stored_value reads them.
Value record_table(const Record& record) {
  ValueMap fields{{"n", record.number}, {"t", record.time}, {"k", record.kind}, {"order_time", record.order_time()}};
  for (const auto& [name, value] : record.fields) {
    const bool is_stored = name == "value" || name == "params" || name == "hosts" || name == "fleet";
    if (name != "files" && name != "plan")
      fields.emplace_back(name, is_stored ? value : journal::from_journal_form(value));
    if (name == "plan")
      fields.emplace_back(name, ValueMap{{"name", text_field(value, "name")}, {"sha256", text_field(value, "sha256")}});
    if (name == "who") fields.emplace_back("who_text", journal::identity_text(value));
  }
  return fields;
}

Value optional_record(const Record* record) { return record == nullptr ? Value() : record_table(*record); }

Value change_table(const journal::Change& change, const std::string& answered_at) {
  const auto host = journal::host_in(change.subject);
  const Value* tracked = change.note(journal::kTracked);
  return present_fields({{"id", change.id},
                         {"time", change.time},
                         {"order_time", change.order_time},
                         {"answered_at", answered_at},
                         {"step", change.step},
                         {"subject", change.subject},
                         {"address", host.address},
                         {"host", host.name},
                         {"call", call_text(change)},
                         {"text", change_text(change)},
                         {"state", change.state()},
                         {"sent", change.sent()},
                         {"answered", change.answered},
                         {"repeatable", change.repeatable},
                         {"can_be_asked", change.can_be_asked()},
                         {"record", change.record},
                         {"was_asked", change.note("asked") != nullptr},
                         {"note", tracked == nullptr ? Value()
                                                     : Value(ValueMap{{"module", text_field(*tracked, "module")},
                                                                      {"kind", text_field(*tracked, "kind")}})},
                         {"may_be_running", journal::blocks_other_runs(change)},
                         {"is_job", tracked != nullptr && text_field(*tracked, "kind") == "job"},
                         {"diff", change.diff},
                         {"description", change.description},
                         {"error", decoded(change.error)},
                         {"result", decoded(change.result)}});
}

Value step_table(const journal::History& history, const journal::Step& step) {
  return present_fields({{"path", step.path},
                         {"state", step.state},
                         {"begun", step.begun},
                         {"ended", step.ended},
                         {"began_at", step.began_at},
                         {"ended_at", step.ended_at},
                         {"spans_resume", step.spans_resume},
                         {"at", step.at},
                         {"attempts", step.attempts},
                         {"changes", ValueList(step.changes.begin(), step.changes.end())},
                         {"earlier_changes", step.first_of_attempt},
                         {"is_whole", step.is_whole},
                         {"has_undo", step.has_undo},
                         {"lacks_undo", journal::lacks_undo(history, step)},
                         {"given_up", step.given_up},
                         {"attempted", step.attempted},
                         {"reopened_at", step.reopened_at},
                         {"was_done", step.was_done},
                         {"is_in_doubt", journal::is_in_doubt(history, step)},
                         {"acted", step.acted},
                         {"changed", history.changed(step)},
                         {"finished", step.finished()},
                         {"reopened", step.reopened},
                         {"is_of_block", step.is_of_block},
                         {"by", step.by},
                         {"seen", step.seen ? Value(ValueList{decoded(step.seen)}) : Value()},
                         {"error", decoded(step.error)},
                         {"is_coordinator", journal::is_coordinator_step(history, step.path)}});
}

Any read_run_table(const Any& table, std::optional<std::size_t> last_of_script, const lua::Context* context) {
  const auto folder = folder_of(table);
  journal::History history;
  ValueList records;
  std::map<journal::ChangeId, std::string> answered_at;
  // Only `show` and the reports list the finished batches of a run.
  const bool is_own = context->run != nullptr && context->run->folder().path == folder.path;
  const auto read =
      is_own || last_of_script == 0U ? journal::records_with_shards_for_resume : journal::records_with_shards;
  for (const auto& record : read(folder)) {
    if (record.kind == "start" || record.kind == "session") journal::refuse_newer(folder, record);
    history.apply(record);
    if (record.kind == "outcome") answered_at[record.count("id")] = record.time;
    const bool is_of_change = record.kind == "intent" || record.kind == "note" || record.kind == "outcome";
    if (!is_of_change || (is_typed(record) && !is_script(history))) records.push_back(record_table(record));
  }
  journal::check_process(folder, history);
  ValueList changes;
  auto remaining = history.changes().size();
  for (const auto& [id, change] : history.changes()) {
    if (!last_of_script || !is_script(history) || remaining-- <= *last_of_script)
      changes.push_back(change_table(change, answered_at[id]));
  }
  const auto cleanup = [](const auto* one) {
    return present_fields({{"path", one->path}, {"block", block_of(*one)}, {"error", decoded(one->error)}});
  };
  auto run = present_fields({{"id", folder.id},
                             {"path", folder.path},
                             {"start", optional_record(history.start())},
                             {"result", optional_record(history.result())},
                             {"abandoned", optional_record(history.abandoned())},
                             {"state", history.state()},
                             {"state_text", journal::state_text(folder, history)},
                             {"unfinished", history.unfinished()},
                             {"rolled_back", history.rolled_back()},
                             {"last_time", history.last_time()},
                             {"is_copy", journal::is_copy(folder, history)},
                             {"machine", history.machine()},
                             {"journal_copy", history.journal_copy()},
                             {"commands", next_commands(folder, history)},
                             {"pending", journal::pending_list(history.pending())},
                             {"due_handlers", text_list(journal::due_handlers(history))},
                             {"has_old_rules", journal::has_old_rules(history)},
                             {"is_bound_to_rollback", history.is_bound_to_rollback()},
                             {"files", decoded(history.files())},
                             {"owed", list_of(history.owed(), cleanup)},
                             {"change_count", history.changes().size()}});
  auto& fields = *run.get_if<ValueMap>();
  fields.emplace_back("steps",
                      list_of(history.steps(), [&](const auto& step) { return step_table(history, step.second); }));
  fields.emplace_back("changes", std::move(changes));
  fields.emplace_back("records", std::move(records));
  return run;
}

std::string run_json(const Any& table, const std::optional<Any>& commands) {
  const auto folder = folder_of(table);
  auto read = journal::read_run(folder);
  if (journal::is_fleet(read.history)) read.history = journal::history_with_shards(folder);
  const auto document = [](const Record& record) {
    ValueMap members{{"n", record.number}, {"t", record.time}, {"k", record.kind}};
    members.insert(members.end(), record.fields.begin(), record.fields.end());
    if (!record.later_order_time.empty()) members.emplace_back("order_time", record.later_order_time);
    return members;
  };
  return json_text(
      ValueMap{{"run", folder.id},
               {"state", journal::state_text(folder, read.history)},
               {"unfinished", read.history.unfinished()},
               {"torn", read.torn},
               {"pending", journal::pending_list(read.history.pending())},
               {"commands", commands ? Value(*commands) : Value(command_list(next_commands(folder, read.history)))},
               {"records", list_of(journal::records_with_shards(folder), document)}});
}

Any summary_table(const Any& folder) {
  const auto run = journal::read_summary(folder_of(folder));
  if (!run) return {};
  return ValueMap{{"start", record_table(run->start)},
                  {"state", run->state},
                  {"unfinished", run->unfinished},
                  {"owed", text_list(run->owed)},
                  {"pending", journal::pending_list(run->pending)},
                  {"who", journal::from_journal_form(run->who)},
                  {"who_text", journal::identity_text(run->who)},
                  {"last_time", run->last_time},
                  {"last_order_time", run->last_order_time}};
}

/// The changes after `since`, latest first, without repetitions. Of a plain script, which can have a million, only the
/// last ones: then the result is false.
bool list_calls(const journal::History& history, const std::string& since, ValueList& calls) {
  std::set<std::string> known;
  for (auto at = history.changes().rbegin(); at != history.changes().rend(); ++at) {
    const auto& change = at->second;
    if (!change.sent() || change.order_time <= since) continue;
    if (journal::is_coordinator_step(history, change.step)) continue;
    const bool is_of_server = change.subject.starts_with("mysql ") || change.subject.starts_with("ensemble ");
    if (!known.insert(change.step + "\n" + change.subject + "\n" + (is_of_server ? "" : call_text(change))).second)
      continue;
    if (is_script(history) && calls.size() == journal::kMostCalls) return false;
    const auto* step = history.step(change.step);
    auto call = change_table(change, "");
    auto& fields = *call.get_if<ValueMap>();
    fields.emplace_back("called", change.function);
    fields.emplace_back("arguments", journal::from_journal_form(change.arguments));
    fields.emplace_back("has_undo", step != nullptr && step->has_undo);
    calls.push_back(std::move(call));
  }
  return true;
}

/// `left` is the fact of stdlib/internal/ensure/resume/record.lua.
ValueList ready_steps(const journal::History& history) {
  ValueList steps;
  for (const auto& [path, step] : history.steps()) {
    if (step.subjects.empty()) continue;
    const auto* fact = journal::notes::find(history, journal::notes::kStateLeft, path);
    const auto* left = fact == nullptr ? nullptr : fact->field("value");
    steps.push_back(present_fields({{"path", path},
                                    {"subjects", text_list(step.subjects)},
                                    {"left", left == nullptr ? Value() : journal::from_journal_form(*left)}}));
  }
  return steps;
}

journal::Condensed footprint_records(const RunFolder& folder, bool is_whole) {
  const auto start = journal::read_first(folder);
  if (!is_whole && start && start->field("fleet") == nullptr) return journal::read_condensed(folder);
  return {.records = journal::records_with_shards(folder), .lacks_calls_until = {}};
}

/// stdlib/internal/journal/footprint.lua describes the fields.
Any run_footprint(const Any& folder, const std::string& since, std::optional<bool> is_whole) {
  journal::History history;
  std::vector<std::string> targets;
  ValueList sessions;
  bool by_hand = false;
  const auto read = footprint_records(folder_of(folder), is_whole.value_or(false));
  for (const auto& record : read.records) {
    history.apply(record);
    if (record.kind == "start") targets = journal::targets_of(record);
    if (record.kind == "target") targets.push_back(record.text("name"));
    if (record.kind == "session")
      sessions.emplace_back(ValueMap{{"time", record.time},
                                     {"order_time", record.order_time()},
                                     {"ignored_runs", text_list(record.texts("ignored_runs"))},
                                     {"rolls_back", history.last_process().tried_rollback}});
    by_hand = by_hand || (record.kind == "answer" && record.text("kind") == "manual" && record.order_time() > since);
  }
  std::set<std::string> servers;
  ValueList changes;
  for (const auto& [id, change] : history.changes()) {
    if (!change.sent() || change.order_time <= since) continue;
    if (journal::is_coordinator_step(history, change.step)) continue;
    if (servers.insert(change.subject.substr(0, change.subject.find(kWithin))).second)
      changes.push_back(change_table(change, ""));
  }
  std::set<std::string> handlers;
  for (const auto& [path, step] : history.steps()) handlers.insert(step.handlers.begin(), step.handlers.end());
  ValueList calls;
  const bool has_all_calls = list_calls(history, since, calls) && read.lacks_calls_until <= since;
  return ValueMap{{"targets", text_list(targets)},
                  {"changes", std::move(changes)},
                  {"calls", std::move(calls)},
                  {"has_all_calls", has_all_calls},
                  {"ready_steps", ready_steps(history)},
                  {"handlers", text_list(handlers)},
                  {"cwd", history.start() == nullptr ? std::string() : history.start()->text("cwd")},
                  {"by_hand", by_hand},
                  {"sessions", std::move(sessions)}};
}

Any latest_runs(const std::vector<Any>& folders) {
  journal::LastRuns last_runs;
  return {list_of(folders, [&last_runs](const Any& table) -> Value {
    try {
      const auto start = journal::read_first(folder_of(table));
      return !start || last_runs.has(folder_of(table), *start);
    } catch (const Error& error) {
      return error.message();
    }
  })};
}

std::vector<std::string> hold_old_runs(const std::vector<Any>& tables) {
  std::vector<journal::OldRun> runs;
  runs.reserve(tables.size());
  for (const auto& table : tables) runs.push_back({folder_of(table), text_field(table, "last_time")});
  return journal::hold_runs(runs);
}

unsigned traits_named(const Any& query, const char* field) {
  namespace trait = journal::trait;
  static const std::map<std::string, unsigned> traits{
      {"changing", trait::kChanging},   {"unfinished", trait::kUnfinished},
      {"abandoned", trait::kAbandoned}, {"handlers_due", trait::kHandlersDue},
      {"script", trait::kScript},       {"prompt", trait::kPrompt},
      {"status", trait::kStatus},       {"done", trait::kDone},
      {"no_result", trait::kNoResult},  {"unreadable", trait::kUnreadable}};
  unsigned all = 0;
  for (const auto& name : text_list_field(query, field)) {
    if (!traits.contains(name)) throw Error("usage.argument", "a run has no trait " + name);
    all |= traits.at(name);
  }
  return all;
}

/// stdlib/internal/journal/index.lua describes the query.
Any queried_runs(const Any& query, std::optional<std::size_t> most) {
  const auto found = journal::find_runs({.with = traits_named(query, "with"),
                                         .without = traits_named(query, "without"),
                                         .procedures = text_list_field(query, "procedures"),
                                         .target = text_field(query, "target"),
                                         .project = text_field(query, "project"),
                                         .active_after = text_field(query, "active_after"),
                                         .ended_before = text_field(query, "ended_before"),
                                         .after_run = text_field(query, "after_run"),
                                         .oldest_first = query.field("oldest_first") != nullptr,
                                         .is_for_later_changes = query.field("is_for_later_changes") != nullptr,
                                         .most = most.value_or(SIZE_MAX)});
  return {list_of(found, [](const journal::FoundRun& run) {
    return ValueMap{{"id", run.folder.id},
                    {"path", run.folder.path},
                    {"is_changing", (run.traits & (journal::trait::kChanging | journal::trait::kUnreadable)) != 0}};
  })};
}

void replace_run(const Any& folder, const std::string& successor) {
  (void)abandon_run(folder_of(folder), std::string(journal::stored_messages::kReplacedBy) + successor);
  log_for_run(successor);  // opening the other journal has changed that
}

Any found_folder(const std::string& name) { return folder_table(journal::find_run(name)); }
Any unfinished_folder(const std::string& name) { return folder_table(find_unfinished_run(name)); }
Any hosts_of_run(const Any& folder) { return text_list(journal::condensed_history(folder_of(folder)).hosts()); }
Any stored_value(const std::string& folder, const Any& field) { return journal::whole_value(folder, field); }
bool is_busy(const Any& folder) { return !journal::lock_run(folder_of(folder)); }
bool was_given_up(const Any& folder) { return journal::is_given_up(folder_of(folder)); }
std::string seen_text(const Any& value, std::size_t most) { return describe_seen(value, most); }
bool matches_glob(const std::string& glob, const std::string& name) {
  return ::fnmatch(glob.c_str(), name.c_str(), 0) == 0;
}

}  // namespace

void declare_run_tables(lua::Module& natives) {
  natives.observe("find_runs", queried_runs, {{"query"}, {"most"}}, "The folders of the runs that may match");
  natives.observe("state_folder", journal::state_folder, {}, "The state directory");
  natives.observe("find_run", found_folder, {{"name"}}, "The folder for an id, a part of one, or \"last\"");
  natives.observe("find_unfinished_run", unfinished_folder, {{"name"}}, "The same, for a command that ends a run");
  natives.observe("run_summary", summary_table, {{"folder"}}, "{start, state, unfinished, owed, last_time}, or nil");
  natives.observe("read_run", read_run_table, {{"folder"}, {"last_of_script"}}, "The history of a run and its shards");
  natives.observe("run_json", run_json, {{"folder"}, {"commands"}}, "All records as they are stored");
  natives.observe("run_hosts", hosts_of_run, {{"folder"}}, "The hosts that the run locked or changed");
  natives.observe("run_footprint", run_footprint, {{"folder"}, {"since"}, {"is_whole"}},
                  "Where the run has worked after that time");
  natives.observe("latest_removed_run", journal::latest_removed_run, {}, "The id of the latest pruned run, or \"\"");
  natives.observe("stored_value", stored_value, {{"path"}, {"field"}}, "A record's field, also if it is in a file");
  natives.observe("replace_run", replace_run, {{"folder"}, {"successor"}}, "Abandon that run for the current one");
  natives.observe("is_run_busy", is_busy, {{"folder"}}, "True if a process works on the run");
  natives.observe("is_given_up", was_given_up, {{"folder"}}, "True for a damaged run that was abandoned");
  natives.observe("latest_runs", latest_runs, {{"folders"}}, "For each: can ctx:last return it? A text: it is damaged");
  natives.observe("hold_runs", hold_old_runs, {{"runs"}}, "Lock each {id, path, last_time}; returns ids that are not");
  natives.observe("remove_runs", journal::remove_runs, {{"ids"}}, "Delete these held runs, and unlock the others");
  natives.observe("seen_text", seen_text, {{"value"}, {"most"}}, "An observed state, with `most` bytes of its texts");
  natives.observe("matches_glob", matches_glob, {{"glob"}, {"name"}}, "fnmatch(3)");
}

}  // namespace opshost::cli
