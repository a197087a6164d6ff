#pragma once
// Expands the tokens and variables of ssh_config(5): TOKENS and ENVIRONMENT VARIABLES.
#include <map>
#include <string>
#include <string_view>

#include "bindings/ssh/config/this_machine.hpp"

namespace opshost::ssh {

/// Values by letter: 'h' for "%h".
using ConfigTokens = std::map<char, std::string>;

struct TokenSource {
  std::string original_host{};  ///< as the caller gave it
  std::string host{};           ///< host to connect to, as far as it is known
  std::string port{};
  std::string user{};
  std::string host_key_alias{};  ///< empty: none
  std::string jump{};            ///< the last host of ProxyJump
};
/// Tokens for files, programs and Include: %% %C %d %h %i %j %k %L %l %n %p %r %u.
ConfigTokens all_tokens(const TokenSource& source, const ThisMachine& machine);

/// Expands tokens. Throws Error("ssh.config") for an unknown token; the caller adds the place to the message.
std::string with_tokens(std::string_view text, const ConfigTokens& tokens);
/// Like with_tokens, and expands ${VARIABLE}.
std::string with_variables(std::string_view text, const ConfigTokens& tokens);
/// Expands "~" and "~user" at the start of a path.
std::string with_home(const std::string& path, const ThisMachine& machine);

/// False for a name with special characters of the shell or a leading dash. Such a name must not be inserted into a
/// command.
bool is_plain_host(std::string_view name);
bool is_plain_user(std::string_view name);

}  // namespace opshost::ssh
