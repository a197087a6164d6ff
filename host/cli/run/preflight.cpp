// opshost preflight PROCEDURE [FLAG...]: checks disk space, connections and credentials before a run.
#include <sys/statvfs.h>

#include "host/cli/commands.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/cli/scripts/describe.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

namespace {

/// {folder, free}, or the error as a text.
Value journal_disk() {
  try {
    const auto folder = journal::state_folder();
    struct statvfs space{};
    if (::statvfs(folder.c_str(), &space) != 0) return folder + ": " + errno_text(errno);
    return ValueMap{{"folder", folder}, {"free", static_cast<double>(space.f_bavail * space.f_frsize)}};
  } catch (const Error& error) {
    return error.message();
  }
}

int preflight(const SessionOptions& session, const Modules& modules, const std::vector<Option>& ours,
              std::vector<std::string> arguments) {
  const auto runtime = open_session(session, modules);
  runtime->gate().observe_only = true;
  const auto name = arguments.front();
  const auto script = find_named_script(name, *runtime);
  arguments.erase(arguments.begin());
  ProcedureSlot procedure;
  const auto loaded = runtime->run_text(script.text, script.chunk_name, arguments, procedure.keeper());
  if (!loaded.returned) return report(loaded, session, *runtime);
  if (!procedure.is_procedure())
    throw Error("usage.procedure", name + " is a plain script; preflight is for procedures");
  take_options_behind(arguments, ours, session, *runtime, procedure, name);
  if (asks_for_help(*runtime, procedure, name, arguments))
    return show_description(*runtime, procedure, name, script.text, session.json);
  ValueList words(arguments.begin(), arguments.end());
  const auto [outcome, returned] =
      start_procedure(*runtime, procedure, {{"mode", "preflight"}, {"name", name}, {"arguments", std::move(words)}});
  if (!outcome.returned) return report(outcome, session, *runtime);
  const auto all_fine = call_front_end(*runtime, "front/preflight", {journal_disk(), returned, session.json});
  return static_cast<int>(all_fine == Value(true) ? ExitCode::done : ExitCode::refused);
}

}  // namespace

Command preflight_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  Command command{.name = "preflight",
                  .summary = "check what a procedure needs before it runs",
                  .arguments = "PROCEDURE [FLAG...]",
                  .required_arguments = 1,
                  .arguments_are_the_scripts = true,
                  .options = session_options(session)};
  command.options.push_back(json_option(session, "as JSON"));
  for (auto& option : run_options_showing({}, std::make_shared<RunOptions>()))
    command.options.push_back(std::move(option));
  command.run = [session, modules, ours = command.options](const std::vector<std::string>& arguments) {
    return preflight(*session, modules, ours, arguments);
  };
  return command;
}

}  // namespace opshost::cli
