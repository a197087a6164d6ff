#include "bindings/ssh/auth/proxy_command.hpp"

#include <algorithm>
#include <cctype>

#include "bindings/ssh/config/tokens.hpp"
#include "bindings/ssh/errors.hpp"

namespace opshost::ssh {

// Names come from scripts and inventories, and the shell must not interpret them. Quotes would not help, because the
// token may be inside quotes already.
void set_proxy(Plan& plan, const ClientConfig& config) {
  if (!config.proxy_command) return;
  const auto& [command, place] = *config.proxy_command;
  if (config.proxy_passes_descriptor && !plan.uses_openssh) {
    throw Error("ssh.config", place + ": libssh2 cannot run a ProxyCommand with ProxyUseFdpass; " + kUseOpenssh);
  }
  const ConfigTokens tokens{{'h', plan.host},
                            {'k', config.host_key_alias.value_or(plan.asked)},
                            {'n', plan.asked},
                            {'p', std::to_string(plan.port)},
                            {'r', plan.user}};
  const auto is_text = [](unsigned char letter) {
    return letter > 0x7f || std::isalnum(letter) != 0 ||
           std::string_view("._-:@+%/").contains(static_cast<char>(letter));
  };
  for (const auto& [letter, name] : tokens) {
    const bool is_used = command.contains(std::string{'%', letter});
    if (!is_used || (!name.starts_with('-') && std::ranges::all_of(name, is_text))) continue;
    throw Error("ssh.config", place + ": ProxyCommand would get " + describe(Value(name)) + " as %" + letter +
                                  ", which a shell or the program would interpret: use a name of letters, digits "
                                  "and ._-:@+%/ that does not start with a dash");
  }
  try {
    plan.proxy = ConfigText{with_tokens(command, tokens), place};
  } catch (const Error&) {  // its message would show the command, which may contain a password
    throw Error("ssh.config",
                place + ": ProxyCommand has a token other than %h, %k, %n, %p and %r; write %% for a literal %");
  }
}

}  // namespace opshost::ssh
