// The gate, the plan and the declared error codes for stdlib.
#include <algorithm>
#include <utility>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/command_timeout.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/gate/refused_subjects.hpp"
#include "host/runtime/journal/history.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

bool is_plan(const Context* context) { return context->gate->mode == gate::Mode::plan; }

bool is_in_procedure_that_changes(const std::string& module, const Context& context) {
  const auto* scope = context.scheduler->current_scope();
  if (scope == nullptr || !scope->uses) return false;
  const auto use = scope->uses->find(module);
  return use != scope->uses->end() && use->second != Effect::observe;
}

/// The prompt refuses at once, because its later lines have nothing to do with this one. So does a procedure, because
/// its resume would get the recorded list without the refusal.
void refuse_changes(const std::string& module, const std::string& reason, const Context* context) {
  if (context->gate->confirm_destroy || is_in_procedure_that_changes(module, *context))
    throw Error("usage.argument", reason);
  refuse_module(module, reason);
}

struct OuterPlan {
  gate::Plan plan;
  gate::Mode mode;
};

OnStack begin_inner_plan(const RawValue& any) {
  auto& gate = *context_of(any.state).gate;
  gate::Plan inner;
  inner.set_about(gate.plan.about());
  push_object<OuterPlan>(
      any.state, "outer plan",
      OuterPlan{std::exchange(gate.plan, std::move(inner)), std::exchange(gate.mode, gate::Mode::plan)});
  return {};
}

void end_inner_plan(const RawValue& kept) {
  auto& outer = object_at<OuterPlan>(kept.state, "outer plan");
  auto& gate = *context_of(kept.state).gate;
  gate.plan = std::move(outer.plan);
  gate.mode = outer.mode;
}

bool is_observe_only(const Context* context) { return context->gate->observe_only; }

Duration command_timeout(Duration usual, bool is_plain_change, const Context* context) {
  return default_command_timeout(context->scheduler->current_scope(), usual, is_plain_change);
}

bool has_no_procedure(const Context* context) { return is_outside_of_procedure(*context); }

void plan_unknown(const std::string& path, const RawValue& stop) {
  const auto message = to_error(stop.state, stop.index).message();
  // An error of Lua itself is a text.
  const auto at = lua_istable(stop.state, stop.index) ? error_position(stop.state, stop.index) : std::string();
  context_of(stop.state).gate->plan.add_unknown(path, message, at);
}

gate::Plan::RemarkKind remark_kind(const std::string& name) {
  if (name == "done") return gate::Plan::RemarkKind::done;
  if (name == "setting") return gate::Plan::RemarkKind::setting;
  return name == "to do" ? gate::Plan::RemarkKind::to_do : gate::Plan::RemarkKind::other;
}

void plan_remark(const std::string& path, const std::string& text, std::optional<std::size_t> behind,
                 const std::optional<std::string>& kind, const Context* context) {
  context->gate->plan.add_remark(path, text, behind.value_or(0), remark_kind(kind.value_or("")));
}

/// `question` has path, kind and text, and where the plan has an answer: answer and by.
void plan_question(const RawValue& question, const std::string& remark) {
  const auto fields = value_from_lua(question.state, question.index);
  context_of(question.state)
      .gate->plan.add_question({.path = text_field(fields, "path"),
                                .kind = text_field(fields, "kind"),
                                .text = text_field(fields, "text"),
                                .answer = text_field(fields, "answer"),
                                .by = text_field(fields, "by")},
                               remark);
}

void plan_step(const std::string& path, const std::string& name, std::vector<std::string> groups, bool can_be_undone,
               const Context* context) {
  context->gate->plan.add_step(path, {.name = name,
                                      .groups = std::move(groups),
                                      .can_be_undone = can_be_undone,
                                      .is_cleanup = journal::is_cleanup(path)});
}

void plan_differs(const std::string& text, const Context* context) { context->gate->plan.note_differing(text); }

std::size_t plan_fork(const Context* context) { return context->gate->plan.order().fork(); }
void plan_begin_branch(std::size_t fork, const Context* context) { context->gate->plan.order().begin_branch(fork); }
void plan_end_branch(std::size_t fork, const Context* context) { context->gate->plan.order().end_branch(fork); }
void plan_join(std::size_t fork, const Context* context) { context->gate->plan.order().join(fork); }

void begin_part(const std::string& path, const Context* context) {
  if (auto* plan = context->gate->signed_plan.get()) plan->begin_part(path);
}
void end_part(const std::string& path, const Context* context) {
  if (auto* plan = context->gate->signed_plan.get()) plan->end_part(path);
}

/// `about` has procedure, summary, source, and parameters: a list of {flag, value}.
void about_run(const RawValue& about) {
  const auto fields = value_from_lua(about.state, about.index);
  gate::About known{.procedure = text_field(fields, "procedure"),
                    .is_script = false,
                    .summary = text_field(fields, "summary"),
                    .source = text_field(fields, "source")};
  const auto* parameters = fields.field("parameters");
  const auto* list = parameters == nullptr ? nullptr : parameters->get_if<ValueList>();
  for (const auto& parameter : list == nullptr ? ValueList() : *list)
    known.parameters.emplace_back(text_field(parameter, "flag"), text_field(parameter, "value"));
  context_of(about.state).gate->begin(std::move(known));
}

/// A resume answers the finished calls of a step from the journal, so a call may have planned no change. Those calls
/// come first in their step: the last change is then that of another step, or there is none.
std::optional<std::size_t> last_change_of_step(const Context* context) {
  const auto& changes = context->gate->plan.changes();
  const auto* scope = context->scheduler->current_scope();
  const auto step = scope != nullptr && scope->step ? scope->step->path : std::string();
  if (changes.empty() || changes.back().step != step) return std::nullopt;
  return changes.back().number;
}

void plan_diff(const std::string& text, const Context* context) {
  auto& plan = context->gate->plan;
  if (last_change_of_step(context) && !plan.changes().back().sensitive) plan.show_diff(text);
}

std::size_t planned_changes(const Context* context) { return context->gate->plan.changes().size(); }

std::size_t planned_entries(const Context* context) { return context->gate->plan.lines().size(); }

std::vector<std::string> declared_codes(const ModuleList& modules) {
  std::vector<std::string> codes;
  for (const auto* module : modules.declared()) {
    for (const auto& error : module->errors) codes.push_back(error.code);
  }
  return codes;
}

bool is_declared(const std::string& pattern, const std::vector<std::string>& codes) {
  const bool family = pattern.ends_with(".*");
  const auto prefix = pattern.substr(0, pattern.size() - 1);
  return std::any_of(codes.begin(), codes.end(),
                     [&](const std::string& code) { return family ? code.starts_with(prefix) : code == pattern; });
}

void check_error_codes(const std::vector<std::string>& patterns, const Context* context) {
  for (const auto& pattern : patterns) {
    // Declare the binding now, in case nothing has required it yet.
    (void)context->modules->find(pattern.substr(0, pattern.find('.')));
    const auto codes = declared_codes(*context->modules);
    if (is_declared(pattern, codes)) continue;
    throw Error("ops.unknown_code", "no error has the code \"" + pattern + "\"" + did_you_mean(pattern, codes));
  }
}

std::string text_of(const RawValue& value) { return describe(value_from_lua(value.state, value.index), 600); }

std::string seen_in_error(const RawValue& value) {
  return describe_seen(value_from_lua(value.state, value.index), 8000);
}

std::string seen_in_plan(const RawValue& value) { return describe_seen(value_from_lua(value.state, value.index), 600); }

bool is_list(const RawValue& value) {
  return is_marked_list(value.state, value.index) || is_returned_list(value.state, value.index);
}

}  // namespace

void declare_gate_natives(Module& natives) {
  natives.observe("is_plan", is_plan, {}, "True if changes are only listed");
  natives.observe("refuse_changes", refuse_changes, {{"module"}, {"reason"}},
                  "Refuse all further changes by a module, except in undos and clean-ups");
  natives.observe("begin_inner_plan", begin_inner_plan, {{"any"}},
                  "Begin a plan inside a run or another plan. No other fiber may send a change until its end");
  natives.observe("end_inner_plan", end_inner_plan, {{"outer"}},
                  "Forget that plan; takes the result of begin_inner_plan");
  natives.observe("is_observe_only", is_observe_only, {}, "True if changes are refused");
  natives.observe("command_timeout", command_timeout, {{"usual"}, {"is_plain_change"}},
                  "The default timeout of a command in the current step");
  natives.observe("is_outside_of_procedure", has_no_procedure, {}, "True in a plain script, eval and the prompt");
  natives.observe("plan_unknown", plan_unknown, {{"path"}, {"stop"}},
                  "List an unknown that ends this step, group or item, but not the whole plan");
  natives.observe(
      "plan_remark", plan_remark, {{"path"}, {"text"}, {"behind"}, {"kind"}},
      "Add a line to the plan. The number of the change `behind` ends its text. `kind`: \"done\", \"to do\" "
      "or \"setting\", about a step");
  natives.observe("plan_question", plan_question, {{"question"}, {"remark"}}, "Add a question and its line");
  natives.observe("plan_step", plan_step, {{"path"}, {"name"}, {"groups"}, {"can_be_undone"}},
                  "Describe a step, with the paths of the groups around it, outermost first");
  natives.observe("plan_differs", plan_differs, {{"text"}}, "Note a text that will be another one in the run");
  natives.observe("plan_fork", plan_fork, {}, "A fan-out begins: its number for the functions below");
  natives.observe("plan_begin_branch", plan_begin_branch, {{"fork"}}, "One of its fibers begins");
  natives.observe("plan_end_branch", plan_end_branch, {{"fork"}}, "The fiber has ended");
  natives.observe("plan_join", plan_join, {{"fork"}}, "All its fibers have ended");
  natives.observe("begin_part", begin_part, {{"path"}}, "A step, group, item or called procedure of a run begins");
  natives.observe("end_part", end_part, {{"path"}}, "It has ended");
  natives.observe("about_run", about_run, {{"about"}},
                  "Say what is planned or run: procedure, summary, source, parameters as {flag, value}");
  natives.observe("last_change_of_step", last_change_of_step, {},
                  "The number of the last planned change; nil: there is none, or it is of another step");
  natives.observe("plan_diff", plan_diff, {{"text"}}, "Set the text diff of that change, if there is one");
  natives.observe("planned_changes", planned_changes, {}, "The number of changes so far");
  natives.observe("planned_entries", planned_entries, {}, "The same with remarks, reads and unknowns");
  natives.observe("check_error_codes", check_error_codes, {{"codes"}}, "Raise for a code that no module declares");
  natives.observe("describe", text_of, {{"value"}}, "The value for a message, in Lua syntax");
  natives.observe("seen_in_error", seen_in_error, {{"value"}}, "Like describe, but a long text keeps its beginning");
  natives.observe("seen_in_plan", seen_in_plan, {{"value"}}, "Like seen_in_error, and shorter");
  natives.observe("is_list", is_list, {{"value"}}, "True if the table is marked as a list");
  natives.observe("duration_text", format_duration, {{"duration"}}, "1m30s");
  natives.observe("size_text", format_size, {{"size"}}, "1GiB");
}

}  // namespace opshost::lua
