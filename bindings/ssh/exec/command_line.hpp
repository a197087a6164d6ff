#pragma once
// Builds the line that is sent to the login shell of the host. That shell only starts /bin/sh, so it may also be csh or
// fish.
#include <string>
#include <string_view>

#include "bindings/ssh/exec/command_options.hpp"
#include "bindings/ssh/exec/user_switch.hpp"
#include "bindings/ssh/settings.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::ssh {

/// 24 random hexadecimal digits.
std::string random_token();

/// Identifies a running command: marks its processes, and our own lines on its stderr.
class CommandToken {
 public:
  /// "OPSHOST_COMMAND=5f3a...": set in the environment of all its processes.
  [[nodiscard]] std::string assignment() const { return "OPSHOST_COMMAND=" + text_; }
  /// A regular expression that finds the token, but not itself on the command line of grep.
  [[nodiscard]] std::string pattern() const { return any_pattern() + text_; }
  /// The same for the token of any command.
  static std::string any_pattern() { return "[O]PSHOST_COMMAND="; }
  [[nodiscard]] std::string password_wanted() const { return "opshost:" + text_ + ":password"; }
  /// su and doas have no option for their prompt, so this mark says from where to look for it.
  [[nodiscard]] std::string prompt_may_follow() const { return "opshost:" + text_ + ":prompt"; }
  [[nodiscard]] std::string began() const { return "opshost:" + text_ + ":began"; }
  /// The command's own stdout and stderr start after these marks. With `as_user`, stderr starts after `began`.
  [[nodiscard]] std::string output_mark() const { return "opshost:" + text_ + ":stdout"; }
  [[nodiscard]] std::string errors_mark() const { return "opshost:" + text_ + ":stderr"; }
  [[nodiscard]] std::string no_directory() const { return "opshost:" + text_ + ":cwd"; }

 private:
  std::string text_ = random_token();
};

/// The longest request that libssh2 sends at once, less the overhead.
inline constexpr std::size_t kLongestLine = 32U * 1024U;

/// Throws Error("usage.argument") for an argument that no shell accepts.
void check_command(const Command& command, const RunOptions& options);
/// Throws Error("usage.argument") if the line is longer than kLongestLine.
std::string command_line(const Command& command, const RunOptions& options, const CommandToken& token,
                         const UserSwitch& how = {});
/// For a login that sudo allows to run only this program as another user, and not the shell that `command_line` needs.
/// Does not support a directory, variables or a password.
std::string bare_sudo_line(const Command& command, const RunOptions& options, const CommandToken& token,
                           const UserSwitch& how);
/// A script that ends all processes with the token, and their sessions: SIGTERM, after `grace` SIGKILL. It prints a
/// line for each process that is left, or kNothingFound if there was none. `guesses`: if no process has the token, end
/// those that may have lost it.
std::string kill_script(const CommandToken& token, Duration grace, bool guesses);
inline constexpr std::string_view kNothingFound = "nothing";

}  // namespace opshost::ssh
