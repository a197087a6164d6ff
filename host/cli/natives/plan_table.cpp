// The plan as Lua tables; stdlib/internal/plan/model.lua describes the fields.
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/subject_host.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/plan/batch_form.hpp"
#include "host/runtime/plan/checkouts.hpp"
#include "host/runtime/plan/downloads.hpp"
#include "host/runtime/plan/made_diffs.hpp"
#include "host/runtime/plan/signed_form.hpp"

namespace opshost::cli {

namespace {

using gate::Plan;

/// A field of the call's options; empty if it is not given.
std::string option_of(const Plan::Change& change, std::string_view name) {
  return change.arguments.empty() ? std::string() : text_field(change.arguments.back(), name);
}

/// The standard input of a command, or the new data of nodes; empty if it has none that is plain text.
std::string input_of(const Plan::Change& change) {
  if (change.sensitive) return {};
  std::string all;
  (void)with_inputs_replaced(change.function, change.arguments, [&all](const std::string& input, CallInput) {
    all += (all.empty() || all.ends_with('\n') ? "" : "\n") + input;
    return Value();
  });
  return all;
}

/// The file of this machine that the change sends, if that does not exist now. A test has no real files.
std::string missing_file_of(const Plan::Change& change) {
  const auto& file = change.compared.file;
  if (file.empty() || virtual_clock || gate::downloads::actual_path(file) != file) return {};
  std::error_code failed;
  return std::filesystem::exists(file, failed) || failed ? std::string() : file;
}

Value planned_change(const Plan::Change& change) {
  constexpr std::size_t kLongestCall = 4096;
  const auto host = journal::host_in(change.subject);
  const auto call = change.function + json_text(change.arguments) + change.compared.content;
  return present_fields({{"kind", "change"},
                         {"number", change.number},
                         {"path", change.step},
                         {"operation", change.function},
                         {"text", change.words().text},
                         {"is_complete", change.words().has_all},
                         {"call", call.size() > kLongestCall ? sha256_hex(call) : call},
                         {"diff", change.diff},
                         {"mode", option_of(change, "mode")},
                         {"owner", option_of(change, "owner")},
                         {"group", option_of(change, "group")},
                         {"input", input_of(change)},
                         {"missing_file", missing_file_of(change)},
                         {"at", change.at},
                         {"subject", change.subject},
                         {"place", gate::place_name(change.subject)},
                         {"address", host.address},
                         {"host", host.name},
                         {"touches", change.place.subject + '\n' + change.place.path},
                         {"is_opaque", change.place.reach == Reach::anything},
                         {"destroys", change.effect == Effect::destroy},
                         {"unless_so", change.unless_so},
                         {"after", change.comes_after->empty() ? std::size_t{0} : change.comes_after->back()}});
}

Value planned_entry(const Plan& plan, const Plan::Line& line) {
  constexpr std::array kRemarkKinds{"note", "done", "to do", "question", "manual", "setting", "failed read"};
  if (line.kind == Plan::Line::Kind::change) return planned_change(plan.changes()[line.index]);
  if (line.kind == Plan::Line::Kind::read) {
    const auto& read = plan.stale_reads()[line.index];
    const bool is_of_file = read.function == "local.read_file" && !read.arguments.empty();
    return present_fields({{"kind", "read"},
                           {"path", read.step},
                           {"behind", read.change},
                           {"local_file", is_of_file ? read.arguments.front() : Value()}});
  }
  if (line.kind == Plan::Line::Kind::unknown) {
    const auto& unknown = plan.unknowns()[line.index];
    return present_fields({{"kind", "unknown"}, {"path", unknown.path}, {"text", unknown.because}, {"at", unknown.at}});
  }
  const auto& remark = plan.remarks()[line.index];
  return present_fields({{"kind", kRemarkKinds.at(static_cast<std::size_t>(remark.kind))},
                         {"path", remark.path},
                         {"text", remark.text},
                         {"failure", remark.error},
                         {"may_be_cured", remark.may_be_cured},
                         {"behind", remark.behind},
                         {"is_stale", remark.behind != 0}});
}

Any plan_table(const lua::Context* context) {
  const auto& plan = context->gate->plan;
  const auto& about = plan.about();
  ValueMap steps;
  for (const auto& [path, step] : plan.steps()) {
    steps.emplace_back(path, ValueMap{{"name", step.name},
                                      {"groups", text_list(step.groups)},
                                      {"has_undo", step.can_be_undone},
                                      {"is_cleanup", step.is_cleanup}});
  }
  const auto parameter = [](const auto& pair) { return ValueList{pair.first, pair.second}; };
  const auto question = [](const Plan::Question& one) {
    return present_fields(
        {{"path", one.path}, {"kind", one.kind}, {"text", one.text}, {"answer", one.answer}, {"by", one.by}});
  };
  return {present_fields(
      {{"procedure", about.procedure},
       {"is_script", about.is_script},
       {"summary", about.summary},
       {"source", about.source},
       {"parameters", list_of(about.parameters, parameter)},
       {"entries", list_of(plan.lines(), [&plan](const Plan::Line& line) { return planned_entry(plan, line); })},
       {"questions", list_of(plan.questions(), question)},
       {"steps", std::move(steps)},
       {"has_stale_reads", !plan.stale_reads().empty()},
       {"is_exact", plan.exact()}})};
}

/// `calls` has the changes as the gate compares them, not as the page describes them.
Any saved_plan_table(const std::string& path) {
  const auto plan = gate::SignedPlan::read(path);
  ValueMap fields{{"sha256", plan->sha256()}};
  for (const char* name : {"version", "procedure", "summary", "command", "page", "steps", "questions"}) {
    if (const auto* field = plan->document().field(name)) fields.emplace_back(name, journal::from_journal_form(*field));
  }
  const auto list_in = [](const Value& value, std::string_view name) {
    const auto* list = value.field(name) == nullptr ? nullptr : value.field(name)->get_if<ValueList>();
    return list == nullptr ? ValueList() : *list;
  };
  const auto call = [&list_in](const Value& change) {
    const auto shown = [&change](std::string_view name) {
      const auto* field = change.field(name);
      const auto value = gate::shown_arguments({field == nullptr ? Value() : *field}).front();
      return value.is_null() || value.get_if<std::string>() != nullptr ? value : Value(describe(value));
    };
    const auto arguments = gate::shown_arguments(list_in(change, "arguments"));
    const auto* diff = change.field("diff");
    return present_fields({{"diff", diff == nullptr ? Value() : *diff},
                           {"text", whole_call_text(text_field(change, "function"), arguments, "")},
                           {"in_batches", change.field(gate::batch_form::kField) != nullptr},
                           {"subject", shown("subject")},
                           {"path", shown("path")},
                           {"file", shown("file")},
                           {"content", shown("content")}});
  };
  fields.emplace_back("calls", list_of(list_in(plan->document(), "changes"), call));
  return {std::move(fields)};
}

Value files_with_diffs(const lua::Context* context) {
  const auto& plan = context->gate->signed_plan;
  const auto* field = plan ? plan->document().field("changes") : nullptr;
  const auto* changes = field == nullptr ? nullptr : field->get_if<ValueList>();
  ValueList files;
  if (changes == nullptr) return files;
  for (const auto& change : *changes) {
    if (const auto* diff = change.field("diff")) files.emplace_back(text_field(*diff, "file"));
  }
  return files;
}

std::optional<std::size_t> change_without_file(const lua::Context* context) {
  const auto& changes = context->gate->plan.changes();
  if (changes.empty() || changes.back().unless_so || missing_file_of(changes.back()).empty()) return std::nullopt;
  return changes.back().number;
}

/// A change on a server may write a file here, too, such as a dump. Then the file or its folder is an argument.
bool names_place(const Value& argument, const gate::Place& place) {
  constexpr std::size_t kLongestPath = 1024;
  if (const auto* options = argument.get_if<ValueMap>())
    return std::ranges::any_of(*options, [&place](const auto& option) { return names_place(option.second, place); });
  const auto* text = argument.get_if<std::string>();
  if (text == nullptr || text->empty() || text->size() > kLongestPath) return false;
  return gate::concerns(gate::place_of(FunctionInfo(), place.subject, *text), place);
}

/// For each planned change that may write the file: {number, command}. `command`: it does not declare its files.
Any changes_of_local_file(const std::string& file, const lua::Context* context) {
  auto place = gate::place_of(FunctionInfo(), std::string(gate::kThisMachine), file);
  place.reach = Reach::subject;
  ValueList found;
  for (const auto& change : context->gate->plan.changes()) {
    const bool is_here = change.subject.starts_with(gate::kThisMachine);
    const auto names_it = [&](const Value& argument) {
      return argument != Value(change.compared.file) && argument != Value(change.path) && names_place(argument, place);
    };
    if (is_here ? !gate::concerns(change.place, place) : std::ranges::none_of(change.arguments, names_it)) continue;
    const bool is_command = is_here && change.place.reach == Reach::anything;
    found.push_back(
        present_fields({{"number", change.number}, {"command", is_command ? json_text(change.arguments) : ""}}));
  }
  return {std::move(found)};
}

void pretend_sent(std::size_t after, const lua::Context* context) {
  const auto& recorded = lua::run_of(context).history().changes();
  const auto& changes = context->gate->plan.changes();
  for (auto i = after; i < changes.size(); ++i) {
    const auto& change = changes[i];
    const journal::ChangeId id = recorded.empty() ? 1 : recorded.rbegin()->first + 1;
    const journal::Intent intent{.function = change.function,
                                 .subject = change.subject,
                                 .path = change.path,
                                 .at = change.at,
                                 .step = change.step,
                                 .arguments = change.arguments,
                                 .repeatable = true,
                                 .sensitive = change.sensitive};
    lua::run_of(context).append("intent", journal::intent_fields(id, intent));
    lua::run_of(context).append("outcome", {{"id", id}});
  }
}

}  // namespace

void declare_plan_table(lua::Module& natives) {
  natives.observe("pretend_sent", pretend_sent, {{"after"}},
                  "In the plan of a resume: record the planned changes after this number as successful");
  natives.observe("change_without_file", change_without_file, {},
                  "The number of the last planned change, if it surely sends a file that is missing now");
  natives.observe("changes_of_local_file", changes_of_local_file, {{"file"}},
                  "The planned changes that may write a file of this machine, as {number, command}");
  natives.observe("plan_table", plan_table, {}, "The plan so far");
  natives.observe("saved_plan_table", saved_plan_table, {{"path"}},
                  "Read a saved plan; raises if a run would refuse it");
  natives.observe("files_with_diffs", files_with_diffs, {}, "The files of which the run's saved plan has a diff");
  natives.observe("note_made_diff", gate::made_diffs::note, {{"step"}, {"file"}, {"lines"}},
                  "Give the gate the diff that a step is about to make");
  natives.observe("move_saved_plan", gate::checkouts::add_move, {{"from"}, {"to"}},
                  "Note that the run of a saved plan has moved to another checkout");
  natives.observe("planned_text_here", gate::checkouts::here, {{"text"}},
                  "A text of the saved plan with its paths in the present checkout");
}

}  // namespace opshost::cli
