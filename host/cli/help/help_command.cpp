// opshost help [NAME...]
#include "host/cli/help/help.hpp"

#include <unistd.h>

#include "host/cli/check/script_kind.hpp"
#include "host/cli/commands.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

int show_help(const Modules& modules, const std::vector<std::string>& words) {
  Runtime runtime({}, modules);
  if (words.size() == 1 && words.front().find('.') != std::string::npos) {
    const auto script = lua::find_script(words.front(), runtime.vm().options().script_path);
    if (script && kind_of(script->text) == ScriptKind::procedure) {
      standard_output().write(words.front() + " is a procedure: " + summary_of(script->text) + "\n`opshost describe " +
                              words.front() + "` shows its parameters, steps and questions.\n");
      return 0;
    }
  }
  const auto declared = runtime.declared_modules();
  const docs::Catalog catalog(declared, {}, docs::builtin_topics());
  const auto help = docs::help(catalog, words, {.width = terminal_width(STDOUT_FILENO)});
  if (help.found) {
    // Do not redact: "password = ..." is an example here.
    standard_output().write_verbatim(help.text);
    return 0;
  }
  say(help.text);
  return static_cast<int>(ExitCode::script_error);
}

}  // namespace

Command help_command(const Modules& modules) {
  return {.name = "help",
          .summary = "how to write a script; modules, functions, errors, topics",
          .arguments = "[NAME...]",
          .run = [modules](const std::vector<std::string>& words) { return show_help(modules, words); }};
}

}  // namespace opshost::cli
