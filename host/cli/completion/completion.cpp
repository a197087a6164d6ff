// opshost completion SHELL: the completion script of a shell. `completion words WORD...` is what these scripts ask.
#include <fcntl.h>

#include <cstdlib>

#include "host/cli/commands.hpp"
#include "host/cli/completion/offers.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Turns off stdout and stderr, so that a loaded script cannot write into the answer; returns the old stdout.
Descriptor silence() {
  Descriptor answer(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  const Descriptor nothing(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  ::dup2(nothing.get(), STDOUT_FILENO);
  ::dup2(nothing.get(), STDERR_FILENO);
  return answer;
}

/// Shells pass words as they are typed.
std::string with_home(const std::string& word) {
  const char* home = std::getenv("HOME");
  return word.starts_with("~/") && home != nullptr ? home + word.substr(1) : word;
}

int answer_shell(const std::vector<Command>& commands, const Modules& modules, const std::vector<std::string>& words) {
  const auto answer = silence();
  auto position = position_in(commands, words);
  position.inventory = with_home(position.inventory);
  if (!position.arguments.empty()) position.arguments.front() = with_home(position.arguments.front());
  Offers offers(position);
  try {
    offer(commands, position, modules, offers);
  } catch (const Error&) {
    // A script that is not there, an inventory with an error: there is nothing to complete.
  }
  return opshost::write_all(answer.get(), offers.text()) == 0 ? 0 : 1;
}

}  // namespace

Command completion_command(const Modules& modules, const std::vector<Command>& commands) {
  return {.name = "completion",
          .summary = "completion for your shell: source <(opshost completion bash)",
          .arguments = "bash | zsh | fish",
          .required_arguments = 1,
          .arguments_are_the_scripts = true,
          .run = [modules, &commands](std::vector<std::string> arguments) {
            const auto shell = arguments.front();
            arguments.erase(arguments.begin());
            if (shell == "words") return answer_shell(commands, modules, arguments);
            const std::vector<std::string> shells{"bash", "zsh", "fish"};
            if (shell != shells[0] && shell != shells[1] && shell != shells[2]) {
              throw Error("usage.argument", "there is completion for bash, zsh and fish, got \"" + shell + "\"" +
                                                did_you_mean(shell, shells));
            }
            standard_output().write(lua::embedded_text("internal/completion/" + shell + ".txt"));
            return 0;
          }};
}

}  // namespace opshost::cli
