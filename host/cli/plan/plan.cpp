// opshost plan SCRIPT [ARGUMENT...]: makes the reads and lists the changes without making them.
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "host/cli/check/script_check.hpp"
#include "host/cli/commands.hpp"
#include "host/cli/fleet/fleet_options.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/plan/saved_plan.hpp"
#include "host/cli/run/checkout.hpp"
#include "host/cli/run/overlooked.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/cli/run/resume.hpp"
#include "host/cli/run/script_options.hpp"
#include "host/cli/scripts/describe.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/plan/downloads.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

struct PlanOptions {
  std::optional<bool> page;         ///< --page or --details; nullopt: the page on a terminal
  std::optional<std::string> file;  ///< --save FILE
  bool markdown = false;            ///< --markdown
  bool runbook = false;             ///< --runbook
  bool rollback = false;            ///< --rollback
  bool resume = false;              ///< --resume
};

/// `options` must outlive them.
std::vector<Option> plan_options(PlanOptions& options) {
  return standing(Behind::unless_flag,
                  {{.name = "--details",
                    .value_name = "",
                    .doc = "show every call with its arguments; default in a pipe",
                    .set = [&options](const std::string&) { options.page = false; }},
                   {.name = "--page",
                    .value_name = "",
                    .doc = "show the page to sign; default on a terminal",
                    .set = [&options](const std::string&) { options.page = true; }},
                   {.name = "--markdown",
                    .value_name = "",
                    .doc = "write the page as Markdown, for a change ticket",
                    .set = [&options](const std::string&) { options.page = options.markdown = true; }},
                   {.name = "--runbook",
                    .value_name = "",
                    .doc = "the page by sections of the manual, with all commands, checks and undos",
                    .set = [&options](const std::string&) { options.page = options.runbook = true; }},
                   {.name = "--save",
                    .value_name = "FILE",
                    .doc = "save the plan for `--as-planned FILE` of run or resume",
                    .set = [&options](const std::string& file) { options.file = file; }}});
}

/// Shows one plan.
class PlanView {
 public:
  PlanView(const SessionOptions& session, const PlanOptions& options, Runtime& runtime)
      : session_(session), options_(options), runtime_(runtime), plan_(runtime.gate().plan) {}

  /// Returns the exit code. `words`: see save_plan_to.
  int show(const Outcome& outcome, const std::vector<std::string>& words = {}) {
    const bool ends_unknown = !outcome.returned && outcome.error.code() == "plan.unknown";
    if (ends_unknown) plan_.add_unknown("", outcome.error.message(), outcome.at);
    if (!outcome.returned && !ends_unknown && outcome.error.code() != "exit") return show_failed(outcome);
    const auto errors = certain_errors(nullptr);
    auto document = session_.json ? plan_.document() : Value(ValueMap());
    if (!errors.empty()) document.get_if<ValueMap>()->emplace_back("certain_errors", text_list(errors));
    standard_output().write(session_.json ? json_text(document) + "\n" : without_short_secrets(text(false)));
    for (const auto& error : errors) say("opshost: " + error + "\n");
    if (!errors.empty()) {
      say_refusal();
      return static_cast<int>(ExitCode::script_error);
    }
    if (options_.file) save_plan_to(*options_.file, words, session_, runtime_);
    const bool has_tasks = std::ranges::any_of(plan_.questions(), [](const auto& one) { return one.kind == "manual"; });
    const bool nothing_to_do = plan_.changes().empty() && !has_tasks && plan_.exact() && gate::downloads::count() == 0;
    return static_cast<int>(nothing_to_do ? ExitCode::done : ExitCode::plan_has_changes);
  }

  /// Shows the changes before the error, then the error: a run would make these changes and then fail, too.
  int show_failed(Outcome outcome) {
    // Without an earlier change, a wrong parameter or a mistake in the script needs no further words.
    const int failed = static_cast<int>(ExitCode::script_error);
    const bool is_certain =
        (!plan_.changes().empty() || outcome.exit_code != failed) && !certain_errors(&outcome).empty();
    // These errors have always ended a plan, and pipelines know their exit codes.
    const bool keeps_code = plan_.changes().empty() || outcome.error.code().starts_with("procedure.");
    if (is_certain && !keeps_code) outcome.exit_code = failed;
    if (plan_.changes().empty()) {
      report(outcome, session_, runtime_);
    } else {
      plan_.add_unknown("", "an error ended the plan", outcome.at);
      if (!session_.json) standard_output().write(without_short_secrets(text(true)));
      report(outcome, session_, runtime_, *plan_.document().get_if<ValueMap>());
    }
    if (is_certain) say_refusal();
    if (options_.file && !is_certain)
      say("The plan is not saved in " + *options_.file + ", because an error ended it.\n");
    return outcome.exit_code;
  }

 private:
  /// The messages of the errors that no earlier change can cure: of the one that has ended the plan, or else of those
  /// after which it has continued.
  [[nodiscard]] std::vector<std::string> certain_errors(const Outcome* ending) const {
    const auto code = ending == nullptr ? std::string() : ending->error.code();
    if (code == "interrupted" || code == "script.memory") return {};
    ValueMap request;
    if (ending != nullptr) request = {{"code", code}, {"message", ending->error.message()}};
    return text_list_field(call_front_end(runtime_, "plan/verdict", {std::move(request)}), "errors");
  }

  void say_refusal() const {
    say(std::string("The plan has failed: no earlier change can cure this error, so the ") +
        (options_.rollback ? "rollback"
         : options_.resume ? "resume"
                           : "run") +
        " would fail there too." + (options_.file ? " The plan is not saved in " + *options_.file + "." : "") + "\n");
  }

  [[nodiscard]] std::string text(bool failed) const {
    if (!options_.page.value_or(is_terminal(STDOUT_FILENO))) return plan_.text();
    try {
      return front_end_text(runtime_, "plan/show",
                            {ValueMap{{"markdown", options_.markdown},
                                      {"is_ticket", options_.runbook},
                                      {"failed", failed},
                                      {"is_rollback", options_.rollback}}});
    } catch (const Error& error) {
      // No Lua runs after an interruption or without memory. The list of calls needs none.
      if (!failed || (error.code() != "interrupted" && error.code() != "script.memory")) throw;
      return plan_.text();
    }
  }

  const SessionOptions& session_;
  const PlanOptions& options_;
  Runtime& runtime_;
  gate::Plan& plan_;
};

int plan_script(const SessionOptions& session, const RunOptions& options, const PlanOptions& shown,
                const Modules& modules, const std::vector<Option>& ours, std::vector<std::string> arguments) {
  const auto runtime = open_session(session, modules);
  runtime->begin_plan();
  // stdlib/internal/plan/certain.lua needs the natives of the front end while a plain script runs.
  const auto add_natives = [&runtime](lua_State* state) {
    add_front_natives(state, *runtime);
    return 0;
  };
  if (int count = 0; !lua::protect(runtime->vm().state(), add_natives, count))
    throw Error(lua::to_error(runtime->vm().state(), -1));
  if (const auto failed = read_inventory(session, *runtime)) return *failed;
  const auto name = arguments.front();
  const auto script = find_named_script(name, *runtime);
  arguments.erase(arguments.begin());
  ScriptOptions late_options(name, script, arguments, session, *runtime);
  if (const auto ended = late_options.follow(ours, options)) return *ended;
  if (const auto refused = refuse_mistakes(script, name, session, *runtime)) return *refused;
  runtime->gate().begin(about_script(name, arguments));
  if (shown.file) runtime->gate().plan.keep();
  ProcedureSlot procedure;
  const auto outcome = late_options.run(script.chunk_name, procedure);
  if (outcome.returned) check_returned(procedure, *runtime, script.chunk_name);
  PlanView view(session, shown, *runtime);
  const auto command_line = [&] {
    auto all = arguments;
    all.insert(all.begin(), name);
    return all;
  };
  if (!procedure.is_procedure()) {
    const auto overlooked = outcome.returned ? overlooked_failures(*runtime) : std::nullopt;
    return overlooked ? view.show_failed(*overlooked) : view.show(outcome, command_line());
  }
  take_options_behind(arguments, ours, session, *runtime, procedure, name);
  if (shown.file) runtime->gate().plan.keep();
  if (asks_for_help(*runtime, procedure, name, arguments))
    return show_description(*runtime, procedure, name, script.text, session.json);
  ValueList words(arguments.begin(), arguments.end());
  const auto planned = start_procedure(*runtime, procedure,
                                       {{"mode", "plan"},
                                        {"name", lasting_script_name(name)},
                                        {"arguments", std::move(words)},
                                        {"options", options_value(options)}})
                           .outcome;
  const int exit_code = view.show(planned, command_line());
  if (planned.returned || (planned.error.code() != "interrupted" && planned.error.code() != "script.memory"))
    call_front_end(*runtime, "locks/other_runs/warn_of_unfinished", {});
  return exit_code;
}

int plan_rollback(const SessionOptions& session, const RunOptions& options, const PlanOptions& shown,
                  const Modules& modules, const std::vector<std::string>& arguments) {
  if (arguments.size() > 1)
    throw Error("usage.arguments",
                "plan --rollback takes one run, and its options before it: plan --rollback [OPTION...] RUN");
  if (shown.file) throw Error("usage.option", "the plan of a rollback cannot be saved; omit --save");
  return with_reopened_run(
      arguments.front(), "plan rollback", session, options, modules,
      [&](Runtime& runtime, const ProcedureSlot& procedure, ValueMap request) {
        request.emplace_back("options", options_value(options));
        return PlanView(session, shown, runtime).show(start_procedure(runtime, procedure, request).outcome);
      });
}

int plan_resume(const SessionOptions& session, const RunOptions& options, PlanOptions shown, const Modules& modules,
                const std::vector<std::string>& arguments) {
  if (arguments.size() != 1)
    throw Error("usage.arguments",
                "plan --resume takes one run and the options of `resume`: plan --resume RUN [OPTION...]");
  // The process changes to the directory in which the run began.
  if (shown.file) shown.file = std::filesystem::absolute(*shown.file).lexically_normal().string();
  return with_reopened_run(
      arguments.front(), "plan resume", session, options, modules,
      [&](Runtime& runtime, const ProcedureSlot& procedure, ValueMap request) {
        shown.rollback = text_field(request, "mode") == "plan rollback";
        const auto rolls_back = "the run " + text_field(request, "run") + " is rolling back";
        if (shown.rollback && shown.file)
          throw Error("usage.option", rolls_back + ", and the plan of a rollback cannot be saved; omit --save");
        if (shown.rollback) say("opshost: " + rolls_back + ", so a resume continues the rollback\n");
        if (shown.file) runtime.gate().plan.keep();
        request.emplace_back("options", options_value(options));
        return PlanView(session, shown, runtime).show(start_procedure(runtime, procedure, request).outcome);
      });
}

/// The options for the plan of a resume or a rollback. `run` lacks them, so a plain script may have the same ones.
std::vector<Option> stopped_run_options(const std::shared_ptr<RunOptions>& options,
                                        const std::shared_ptr<PlanOptions>& shown) {
  // The plan of a resume takes the resume's command line. It is never held to the run's saved plan.
  auto without_plan = without_plan_option(*options);
  without_plan.doc.clear();
  std::vector<Option> all{{.name = "--rollback",
                           .value_name = "",
                           .doc = "SCRIPT is a run: show what `resume RUN --rollback` would change",
                           .set = [shown](const std::string&) { shown->rollback = true; }},
                          {.name = "--resume",
                           .value_name = "",
                           .doc = "SCRIPT is a run: show what `resume RUN` would change; takes its options",
                           .set = [shown](const std::string&) { shown->resume = true; }},
                          std::move(without_plan),
                          {.name = "--edited",
                           .value_name = "",
                           .doc = "with --resume: accept edited inputs, as `resume --edited` does",
                           .set = [options](const std::string&) { options->edited = true; }}};
  for (auto& option : skip_options(*options)) all.push_back(std::move(option));
  all.push_back(checkout_option(*options));
  return harmless(for_procedures(std::move(all)));
}

}  // namespace

Command plan_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  auto options = std::make_shared<RunOptions>();
  auto shown = std::make_shared<PlanOptions>();
  Command command{.name = "plan",
                  .summary = "show the changes of a procedure or script without making them",
                  .arguments = "SCRIPT [ARGUMENT...]",
                  .required_arguments = 1,
                  .arguments_are_the_scripts = true,
                  .options = session_options(session)};
  for (auto& option : harmless(plan_options(*shown))) command.options.push_back(std::move(option));
  for (auto& option : run_options_showing({"--yes", "--answer", "--answers"}, options))
    command.options.push_back(std::move(option));
  for (auto& option : stopped_run_options(options, shown)) command.options.push_back(std::move(option));
  // A plan takes the command line of the run.
  for (auto& option : fleet_options(*options)) {
    option.doc.clear();
    command.options.push_back(std::move(option));
  }
  command.options.push_back(unchecked_option(session));
  command.options.push_back(json_option(session, "the plan as JSON"));
  command.run = [session, options, shown, modules, ours = command.options](const std::vector<std::string>& arguments) {
    auto words = arguments;
    if (shown->resume) take_options(words, ours, {});
    if (shown->resume && !shown->rollback) return plan_resume(*session, *options, *shown, modules, words);
    if (shown->rollback) {
      take_options(words, {checkout_option(*options)}, {});
      take_options(words, skip_options(*options), {});  // as in the command that a failure prints
      return plan_rollback(*session, *options, *shown, modules, words);
    }
    if (!options->skip_hosts.empty() || !options->skip_steps.empty() || options->ignore_later_runs)
      throw Error("usage.option", "--skip-host, --skip-step and --ignore-later-runs need --resume or --rollback here");
    if (options->checkout) throw Error("usage.option", "--checkout needs --resume or --rollback here");
    if (options->without_plan) throw Error("usage.option", "--without-plan needs --resume here");
    if (options->edited) throw Error("usage.option", "--edited needs --resume here");
    return plan_script(*session, *options, *shown, modules, ours, arguments);
  };
  return command;
}

}  // namespace opshost::cli
