// opshost run SCRIPT [ARGUMENT...]: a procedure, or a plain script.
#include "host/cli/check/script_check.hpp"
#include "host/cli/check/script_kind.hpp"
#include "host/cli/commands.hpp"
#include "host/cli/fleet/fleet_options.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/plan/planned_command.hpp"
#include "host/cli/plan/saved_plan.hpp"
#include "host/cli/project.hpp"
#include "host/cli/repl/consent.hpp"
#include "host/cli/run/journal_copy.hpp"
#include "host/cli/run/next_resume.hpp"
#include "host/cli/run/overlooked.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/cli/run/script_options.hpp"
#include "host/cli/scripts/describe.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/journal/script_journal.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Ends a plain script. It cannot be resumed; its journal is only a record.
int finish_script(const Outcome& outcome, journal::ScriptJournal& journal, const SessionOptions& session,
                  Runtime& runtime, const std::optional<Outcome>& overlooked) {
  const auto& ending = overlooked ? *overlooked : outcome;
  if (auto* run = journal.run()) {
    ValueMap fields{{"state", outcome.returned ? "done" : "failed"},
                    {"exit_code", ending.exit_code},
                    {"unfinished", !outcome.returned && journal.sent_any_change()}};
    if (!ending.returned) fields.emplace_back("error", journal::to_journal_form(journal::error_fields(ending.error)));
    write_result(*run, std::move(fields));
  }
  if (ending.returned) return 0;
  return report(ending, session, runtime);
}

/// Deletes the old runs of the project. It has a runtime of its own, so that none of this is a change of the run.
void apply_retention(const SessionOptions& session, const Modules& modules) {
  const auto& project = use_project(session.project, modules);
  if (project.field("retention") == nullptr || session.observe_only || virtual_clock) return;
  try {
    Runtime pruner({}, modules);
    call_front_end(pruner, "history/retention", {project});
  } catch (const Error& error) {
    log(Level::warn, "the run has succeeded, but old runs were not deleted: " + error.message());
  }
}

/// For ops.procedure.sent_changes, which reads the stored runs.
void add_history_natives(Runtime& runtime) {
  const auto add = [&runtime](lua_State* inner) {
    add_front_natives(inner, runtime);
    return 0;
  };
  if (int count = 0; !lua::protect(runtime.vm().state(), add, count)) throw std::bad_alloc();
}

/// A plain script that reads its arguments gets all of them. Those of triage are used like commands, so the options of
/// `run` may follow their names. They have their own --json and --sudo.
void take_options_of_triage(std::vector<std::string>& arguments, std::vector<Option> ours) {
  if (arguments.empty() || (arguments.front() != "triage.site" && arguments.front() != "triage.changes")) return;
  std::erase_if(ours, [](const Option& option) { return option.name == "--json" || option.name == "--sudo"; });
  take_options(arguments, ours, {});
}

/// Returns the exit code if the plan of --as-planned has a run already.
std::optional<int> follow_plan(const RunOptions& options, const SessionOptions& session, Runtime& runtime) {
  try {
    const auto earlier = hold_to_plan(options, runtime);
    if (earlier.is_null()) return std::nullopt;
    const auto id = text_field(earlier, "id");
    say("opshost: " + text_field(earlier, "message") + "\n");
    if (earlier.field("is_open") != nullptr) {
      resume_with_same_options(id);
      return static_cast<int>(ExitCode::refused);  // only if the resume cannot be started
    }
    if (session.json) standard_output().write(json_text(ValueMap{{"run", id}, {"state", "done"}}) + "\n");
    return 0;
  } catch (const Error& error) {
    if (error.code() != "gate.not_planned") throw;
    return report_error(error, session, runtime);
  }
}

/// Sets `has_run` if it may have stored a run.
int run_script(SessionOptions& session, RunOptions& options, const Modules& modules, const std::vector<Option>& ours,
               std::vector<std::string> arguments, bool& has_run) {
  take_options_of_triage(arguments, ours);
  if (arguments.empty() && !options.as_planned) throw Error("usage.arguments", "run needs SCRIPT [ARGUMENT...]");
  try {
    if (arguments.empty()) arguments = take_planned_command(session, options);
  } catch (const Error& error) {
    if (error.code() != "gate.not_planned") throw;
    Runtime reporter({}, modules);
    return report_error(error, session, reporter);
  }
  const auto runtime = open_session(session, modules);
  if (const auto failed = read_inventory(session, *runtime)) return *failed;
  const auto name = arguments.front();
  const auto script = find_named_script(name, *runtime);
  arguments.erase(arguments.begin());
  take_saved_plan(arguments, options, script.text);
  ScriptOptions late_options(name, script, arguments, session, *runtime);
  if (const auto ended = late_options.follow(ours, options)) return *ended;
  if (const auto refused = refuse_mistakes(script, name, session, *runtime)) return *refused;
  add_history_natives(*runtime);
  const auto at_first_change = [&vm = runtime->vm()] { return lua::files_of(vm); };
  const auto journal = std::make_shared<journal::ScriptJournal>(runtime->scheduler().io(), lasting_script_name(name),
                                                                arguments, at_first_change);
  if (!options.journal_copy.value_or("").empty()) {
    journal->refuse_changes(
        Error("usage.option", "--journal-copy is for the steps of a procedure, and this change of " + name +
                                  " is not in a step; nothing was sent"));
  }
  if (!options.fleet.empty()) {
    journal->refuse_changes(Error("usage.option", "only the steps of a procedure run as a fleet, and this change of " +
                                                      name + " is not in a step; nothing was sent"));
  }
  runtime->gate().journal = journal;
  if (const auto refused = follow_plan(options, session, *runtime)) return *refused;
  if (const auto& plan = runtime->gate().signed_plan)
    journal->note_plan(ValueMap{{"name", plan->name()}, {"sha256", plan->sha256()}});
  runtime->gate().begin(about_script(name, arguments));
  ProcedureSlot procedure;
  // To its user `opshost hosts` is a command, so errors name no lines of its script.
  const auto chunk_name = name == "shared.hosts" ? "=[opshost] hosts" : script.chunk_name;
  const bool is_hosts_run = name == "shared.hosts" && arguments.size() > 1 && arguments[1] == "run";
  const OneLinerConsent consent(session, *runtime, options.yes || !is_hosts_run);
  // The other built-in scripts print reports, whose masks are intended.
  const bool prints_data = !script.built_in || name == "shared.hosts";
  const ScriptOutput output(prints_data, [&journal] { return !journal->sent_any_change(); });
  if (kind_of(script.text) == ScriptKind::procedure) treat_stdout_as_report();
  const auto outcome = late_options.run(chunk_name, procedure);
  // Code of a procedure's file outside of `run` may have made changes, too.
  const bool is_over = outcome.returned && !procedure.is_procedure();
  const auto overlooked = is_over ? overlooked_failures(*runtime) : std::nullopt;
  const int loaded = finish_script(outcome, *journal, session, *runtime, overlooked);
  if (outcome.returned) check_returned(procedure, *runtime, script.chunk_name);
  if (!procedure.is_procedure()) {
    has_run = journal->run() != nullptr;
    return loaded;
  }
  runtime->gate().journal = nullptr;
  treat_stdout_as_report();
  take_options_behind(arguments, ours, session, *runtime, procedure, name);
  if (const auto refused = follow_plan(options, session, *runtime)) return *refused;
  if (asks_for_help(*runtime, procedure, name, arguments))
    return show_description(*runtime, procedure, name, script.text, session.json);
  has_run = true;
  ValueList words(arguments.begin(), arguments.end());
  return run_procedure(*runtime, procedure,
                       {{"mode", "run"},
                        {"name", lasting_script_name(name)},
                        {"script", lasting_script_name(name)},
                        {"arguments", std::move(words)}},
                       options, session);
}

}  // namespace

Command run_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  auto options = std::make_shared<RunOptions>();
  Command command{.name = "run",
                  .summary = "run a procedure or a script",
                  .arguments = "SCRIPT [ARGUMENT...]",
                  .arguments_are_the_scripts = true,
                  .options = session_options(session)};
  for (auto& option : run_options(options)) command.options.push_back(std::move(option));
  for (auto& option : watching_options(*options)) command.options.push_back(std::move(option));
  command.options.push_back(as_planned_option(*options));
  command.options.push_back(journal_copy_option(*options));
  command.options.push_back(take_over_option(*options));
  for (auto& option : fleet_options(*options)) command.options.push_back(std::move(option));
  command.options.push_back(unchecked_option(session));
  for (auto& option : mask_options()) command.options.push_back(std::move(option));
  command.options.push_back(json_option(session, "also print the result and errors as JSON on stdout"));
  command.run = [session, options, modules, ours = command.options](const std::vector<std::string>& arguments) {
    bool has_run = false;
    const int exit_code = run_script(*session, *options, modules, ours, arguments, has_run);
    if (has_run && exit_code == 0) apply_retention(*session, modules);
    return exit_code;
  };
  return command;
}

}  // namespace opshost::cli
