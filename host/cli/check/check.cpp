// opshost check SCRIPT...: syntax and names, without running anything.
#include <algorithm>

#include "host/cli/check/script_check.hpp"
#include "host/cli/commands.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Checks the syntax with the loader. False: the error is reported.
bool has_valid_syntax(const lua::ScriptSource& source, Runtime& runtime) {
  lua_State* state = runtime.vm().state();
  const bool valid = lua::load_chunk(state, source.text, source.chunk_name);
  if (!valid) say(std::string(lua_tostring(state, -1)) + "\n");
  lua_pop(state, 1);
  return valid;
}

bool check_script(const std::string& name, Runtime& runtime, const std::vector<ModuleInfo>& modules) {
  const auto source = find_named_script(name, runtime);
  if (!has_valid_syntax(source, runtime)) return false;
  const auto findings = findings_in(source, name, runtime, modules);
  for (const auto& finding : findings) say(finding.located(name) + "\n");
  return std::none_of(findings.begin(), findings.end(), [](const auto& finding) { return finding.is_mistake; });
}

/// Reports an unreadable script, so that the others are still checked.
bool check_readable_script(const std::string& name, Runtime& runtime, const std::vector<ModuleInfo>& modules) {
  try {
    return check_script(name, runtime, modules);
  } catch (const Error& error) {
    say("opshost: " + error.message() + "\n");
    return false;
  }
}

int check_scripts(const SessionOptions& options, const Modules& modules, const std::vector<std::string>& names) {
  const auto runtime = open_session(options, modules);
  const auto declared = runtime->declared_modules();
  bool fine = true;
  for (const auto& name : names) fine = check_readable_script(name, *runtime, declared) && fine;
  if (fine) standard_output().write(names.size() == 1 ? "no problems\n" : "no problems in any of them\n");
  return static_cast<int>(fine ? ExitCode::done : ExitCode::script_error);
}

}  // namespace

Command check_command(const Modules& modules) {
  auto options = std::make_shared<SessionOptions>();
  return {.name = "check",
          .summary = "look for mistakes in scripts without running them",
          .arguments = "SCRIPT...",
          .required_arguments = 1,
          .options = session_options(options),
          .run = [options, modules](const std::vector<std::string>& names) {
            return check_scripts(*options, modules, names);
          }};
}

}  // namespace opshost::cli
