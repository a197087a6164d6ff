#include "bindings/ssh/exec/secret_variables.hpp"

namespace opshost::ssh {

std::string script_for_secret_variables(const RunOptions& options) {
  std::string script;
  for (const auto& [name, value] : options.env) {
    if (!net::is_secret(value)) continue;
    // `read` takes no byte after its line. The x keeps line breaks at the end, which $(...) would remove.
    script += "IFS= read -r opshost_value || exit 125; opshost_value=$(printf %bx \"$opshost_value\"); export " + name +
              "=\"${opshost_value%x}\"; ";
  }
  return script;
}

std::string input_with_secret_variables(const RunOptions& options) {
  std::string input;
  for (const auto& [name, value] : options.env) {
    if (!net::is_secret(value)) continue;
    for (const char letter : net::reveal(value)) {
      input += letter == '\n' ? "\\n" : letter == '\\' ? "\\\\" : std::string(1, letter);
    }
    input += '\n';
  }
  return input + net::reveal(options.input);
}

}  // namespace opshost::ssh
