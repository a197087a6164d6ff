#pragma once
#include <string>

namespace opshost::lua {

/// The result of ops.shell: a line for a shell, accepted wherever a command is.
struct ShellLine {
  std::string line;
  [[nodiscard]] std::string subject() const { return "ops.shell " + line; }
};

}  // namespace opshost::lua
