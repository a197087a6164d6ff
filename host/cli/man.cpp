// opshost man: the manual page, from the declarations of the commands.
#include <unistd.h>

#include "host/cli/commands.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/os/unnamed_file.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/runtime.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

std::string manual_source(const std::vector<Command>& commands) {
  const auto option = [](const Option& one) {
    return present_fields({{"name", one.name}, {"value", one.value_name}, {"doc", one.doc}});
  };
  const auto command = [&option](const Command& one) {
    return ValueMap{{"name", one.name},
                    {"summary", one.summary},
                    {"arguments", one.arguments},
                    {"options", list_of(one.options, option)}};
  };
  Runtime runtime({}, {});
  return front_end_text(runtime, "help/man", {Value(list_of(commands, command))});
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
            const auto text = manual_source(commands);
            if (is_terminal(STDOUT_FILENO)) become_man(text);
            standard_output().write_verbatim(text);
            return 0;
          }};
}

}  // namespace opshost::cli
