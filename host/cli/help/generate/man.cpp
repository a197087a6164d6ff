// opshost man: the manual page, from the declarations of the commands.
#include <unistd.h>

#include <algorithm>

#include "host/cli/commands.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/os/unnamed_file.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Text for troff: `code` is bold, and no character has another meaning.
std::string roff(std::string_view text) {
  std::string safe;
  bool is_code = false;
  for (const char letter : text) {
    switch (letter) {
      case '`':
        is_code = !is_code;
        safe += is_code ? "\\fB" : "\\fR";
        break;
      case '\\':
        safe += "\\e";
        break;
      case '-':
        safe += "\\-";
        break;
      case '\'':
        safe += "\\(aq";
        break;
      default:
        safe += letter;
    }
  }
  return safe.starts_with('.') ? "\\&" + safe : safe;
}

std::string item(const std::string& name, const std::string& value, std::string_view text) {
  return ".TP\n\\fB" + roff(name) + "\\fR" + (value.empty() ? "" : " \\fI" + roff(value) + "\\fR") + "\n" + roff(text) +
         "\n";
}

std::string option_text(const Option& option) { return item(option.name, option.value_name, option.doc); }

/// True for an option that many commands have, which the page describes once.
bool is_common(const Option& option, const std::vector<Command>& commands) {
  constexpr std::ptrdiff_t kMany = 4;
  if (option.doc.empty()) return false;
  return std::count_if(commands.begin(), commands.end(), [&option](const Command& command) {
           return std::any_of(command.options.begin(), command.options.end(), [&option](const Option& other) {
             return other.name == option.name && other.doc == option.doc;
           });
         }) >= kMany;
}

std::string command_text(const Command& command, const std::vector<Command>& commands) {
  std::string own;
  bool has_common = false;
  for (const auto& option : command.options) {
    if (is_common(option, commands)) {
      has_common = true;
    } else if (!option.doc.empty()) {
      own += option_text(option);
    }
  }
  return ".SS " + roff(command.name) + "\n\\fBopshost " + roff(command.name) + "\\fR " +
         (command.options.empty() ? "" : "[\\fIOPTION\\fR...] ") + "\\fI" + roff(command.arguments) + "\\fR\n.PP\n" +
         roff(command.summary) + (has_common ? "; it takes the common options, too" : "") + ".\n" + own;
}

std::string common_options(const std::vector<Command>& commands) {
  std::vector<const Option*> common;
  for (const auto& command : commands) {
    for (const auto& option : command.options) {
      const bool is_known = std::any_of(common.begin(), common.end(), [&option](const Option* known) {
        return known->name == option.name && known->doc == option.doc;
      });
      if (!is_known && is_common(option, commands)) common.push_back(&option);
    }
  }
  std::string text = ".SH COMMON OPTIONS\n";
  for (const auto* option : common) text += option_text(*option);
  return text;
}

std::string page(const std::vector<Command>& commands) {
  std::string text = ".TH OPSHOST 1 \"\" \"opshost " + roff(build_info().version) +
                     "\" \"User Commands\"\n"
                     ".SH NAME\nopshost \\- run Lua procedures against machines and clusters\n"
                     ".SH SYNOPSIS\n\\fBopshost\\fR \\fICOMMAND\\fR [\\fIOPTION\\fR...] [\\fIARGUMENT\\fR...]\n"
                     ".SH DESCRIPTION\n" +
                     roff(
                         "A procedure is a runbook as a Lua script. `opshost plan` shows what it would change, "
                         "`opshost run` does it, and `opshost resume` goes on after a failure. `opshost help` shows "
                         "how to write one, and explains every module, function and error.") +
                     "\n.SH COMMANDS\n";
  for (const auto& command : commands) text += command_text(command, commands);
  text += common_options(commands) + ".SH EXIT STATUS\n";
  for (const auto& info : kExitCodes) text += item(std::to_string(static_cast<int>(info.code)), "", info.meaning);
  text += ".SH ENVIRONMENT\n" + item("OPSHOST_STATE", "", "the folder of journals") +
          item("OPSHOST_SCRIPTS", "", "folders of script libraries, with colons between them") +
          item("NO_COLOR", "", "set: no colours") + ".SH FILES\n" +
          item("/var/lib/opshost", "", "journals of root; of others `~/.local/state/opshost`") +
          item("/etc/opshost/scripts", "", "script libraries of the site");
  return text;
}

/// Becomes man(1), which shows the page; returns only if it is not there.
void become_man(const std::string& text) {
  const Descriptor source = unnamed_file();
  if (!source || opshost::write_all(source.get(), text) != 0 || ::lseek(source.get(), 0, SEEK_SET) != 0) return;
  ::dup2(source.get(), STDIN_FILENO);
  ::execlp("man", "man", "-l", "-", nullptr);
}

}  // namespace

Command man_command(const std::vector<Command>& commands) {
  return {.name = "man",
          .summary = "show the manual page; in a pipe or a file: its source, for share/man/man1/opshost.1",
          .arguments = "",
          .run = [&commands](const std::vector<std::string>&) {
            const auto text = page(commands);
            if (is_terminal(STDOUT_FILENO)) become_man(text);
            standard_output().write_verbatim(text);
            return 0;
          }};
}

}  // namespace opshost::cli
