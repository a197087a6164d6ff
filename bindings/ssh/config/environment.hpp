#pragma once
// The environment variables that ssh_config sends to a host: SetEnv and SendEnv.
#include <string>
#include <vector>

namespace opshost::ssh {

class ConfigReader;

struct SentVariable {
  std::string name;
  std::string value;
  std::string place{};  ///< of its SetEnv; empty: it matches a SendEnv
};

/// SendEnv sends no variables of the locale and the terminal. Distributions list them for interactive logins, and they
/// would change the output that scripts parse. Throws Error("ssh.config").
std::vector<SentVariable> sent_variables(const ConfigReader& reader);

}  // namespace opshost::ssh
