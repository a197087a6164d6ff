#pragma once
// A program to run on this machine, an ssh host, in a container or a pod.
#include <string>
#include <string_view>
#include <vector>

namespace opshost {

/// In Lua: {"systemctl", "stop", "docker"}, or ops.shell "ps aux | grep mysqld" for a shell line.
struct Command {
  std::vector<std::string> argv;  ///< never empty; passed to the program unchanged, without a shell
  std::string shell_line;         ///< set for ops.shell; argv then starts a shell (declare/shell_call.hpp)
  bool sensitive = false;         ///< given in a `sensitive` step

  /// The command line as typed in a shell, with quotes where needed.
  [[nodiscard]] std::string text() const;
};

/// The command for a message: on one line and shortened. Of a sensitive one only the program, because messages are
/// printed, logged and journaled.
std::string shown(const Command& command);

/// Quotes one word for a POSIX shell, if it needs quotes.
std::string shell_word(std::string_view word);

}  // namespace opshost
