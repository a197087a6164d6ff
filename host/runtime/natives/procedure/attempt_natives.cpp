// The calls and changes of a step that has not finished, for the resume in stdlib.
#include <algorithm>

#include "host/runtime/base/secrets/account_passwords.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

Value stored(const Value* field, const Context* context) {
  return field == nullptr ? Value() : run_of(context).value_of(*field);
}

Fields change_fields(const journal::Change& change, bool is_current, const Context* context) {
  return {{"id", change.id},
          {"record", change.record},
          {"time", change.time},
          {"called", change.function},
          {"text", journal::call_text(change)},
          {"state", change.state()},
          {"is_current", is_current},
          {"repeatable", change.repeatable},
          {"answered", change.answered},
          {"sent", change.sent()},
          {"open", change.can_be_asked()},
          {"may_be_running", change.may_be_running()},
          {"done", change.answered && !change.error},
          {"untracked", change.note(journal::kUntracked) != nullptr},
          {"lacks_output", change.note("output") != nullptr},
          {"host_said", stored(change.note("asked"), context)},
          {"note", stored(change.note(journal::kTracked), context)},
          {"result", change.result ? journal::from_journal_form(*change.result) : Value()},
          {"error", change.error ? journal::from_journal_form(*change.error) : Value()}};
}

/// A command of an earlier attempt may still run beside the current one.
std::vector<Fields> attempt_changes(const std::string& path, const Context* context) {
  std::vector<Fields> changes;
  auto& history = run_of(context).history();
  const auto* step = history.step(path);
  for (std::size_t i = 0; step != nullptr && i < step->changes.size(); ++i) {
    const auto& change = *history.change(step->changes[i]);
    const bool is_current = i >= step->first_of_attempt;
    if (is_current || change.may_be_running()) changes.push_back(change_fields(change, is_current, context));
  }
  return changes;
}

std::vector<Fields> attempt_calls(const std::string& path, const Context* context) {
  std::vector<Fields> calls;
  const auto* step = run_of(context).history().step(path);
  if (step == nullptr) return calls;
  for (const auto& record : step->calls) {
    Fields fields{{"record", record.number}, {"kind", record.kind}};
    for (const auto& [name, value] : record.fields) fields.emplace(name, stored(&value, context));
    calls.push_back(std::move(fields));
  }
  return calls;
}

std::vector<std::string> steps_with_open_commands(const std::string& prefix, const Context* context) {
  std::vector<std::string> paths;
  const auto& history = run_of(context).history();
  const auto is_open_command = [&history](journal::ChangeId id) { return history.change(id)->may_be_running(); };
  const auto& steps = history.steps();
  for (auto at = steps.lower_bound(prefix); at != steps.end() && at->first.starts_with(prefix); ++at) {
    if (!at->second.finished() && std::ranges::any_of(at->second.changes, is_open_command)) paths.push_back(at->first);
  }
  return paths;
}

std::string masked_arguments(const RawValue& given, const std::optional<std::string>& function) {
  auto arguments = argument_from_lua(given.state, given.index);
  if (auto* list = arguments.get_if<ValueList>()) {
    hide_bound_passwords(*list);
    *list = function ? with_checksums_of_inputs(*function, *list) : without_password_input(*list);
  }
  return json_text(journal::to_journal_form(without_passwords_in_commands(arguments)));
}

}  // namespace

void declare_attempt_natives(Module& natives) {
  natives.observe("attempt_changes", attempt_changes, {{"path"}},
                  "The changes of a step's current attempt, and its earlier commands that may be running");
  natives.observe("attempt_calls", attempt_calls, {{"path"}}, "The `call` and `return` records of that attempt");
  natives.observe("steps_with_open_commands", steps_with_open_commands, {{"prefix"}},
                  "The unfinished steps whose paths begin so, and that have a command that may be running");
  natives.observe("masked_arguments", masked_arguments, {{"arguments"}, {"function"}},
                  "A list of arguments as JSON, masked as in the journal; without `function`, the inputs stay texts");
}

}  // namespace opshost::lua
