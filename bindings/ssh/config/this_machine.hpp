#pragma once
// What ssh_config needs to know about this machine: files, programs, names, addresses.
#include <sys/types.h>

#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/time.hpp"

namespace opshost::ssh {

/// Thrown if ssh_config needs a program or a name server, and this thread must not wait for it.
struct HasToWait : std::exception {
  [[nodiscard]] const char* what() const noexcept override { return "ssh_config asks a program or a name server"; }
};

struct ProgramAnswer {
  int exit_code = 0;
  std::string output;  ///< stdout and stderr
};

struct ThisMachine {
  std::string home;  ///< for "~" and %d
  std::string user;
  uid_t uid = 0;
  std::string name;  ///< including its domain

  /// The content of a file; nullopt: it does not exist. `guarded`: throws Error("ssh.config") if others may write it.
  std::function<std::optional<std::string>(const std::string& path, bool guarded)> read{};
  /// The home of another user; nullopt: unknown user.
  std::function<std::optional<std::string>(const std::string& user)> home_of{};
  /// Runs a line in the user's shell. Throws Error("ssh.config") if it does not exit normally.
  std::function<ProgramAnswer(const std::string& line)> run{};
  /// The addresses of the network interfaces.
  std::function<std::vector<std::string>()> addresses{};
  /// The canonical name from a name server, which may be the same name; nullopt: unknown.
  std::function<std::optional<std::string>(const std::string& name)> look_up{};
};

/// `may_wait`: if false, `run` and `look_up` throw HasToWait. `patience`: timeout for a program.
ThisMachine this_machine(bool may_wait, Duration patience);

/// nullopt: not readable, see errno. Does not open what could block, such as a named pipe or a socket.
std::optional<std::string> read_text(const std::string& path);
/// The reason, right after read_text has failed.
std::string why_unread();

}  // namespace opshost::ssh
