#pragma once
// Client for the ssh-agent, which signs without revealing its keys. Blocking: call it on a blocking thread.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::ssh {

struct AgentKey {
  std::string public_key;
  std::string comment;
};

/// The value of `SSH_AUTH_SOCK`; empty if it is not set.
std::string default_agent_path();
/// Throws Error("ssh.agent").
std::vector<AgentKey> agent_keys(const std::string& path);
/// Returns a signature without the algorithm's name. For RSA keys `algorithm` selects the hash. Throws
/// Error("ssh.agent").
std::string agent_sign(const std::string& path, const std::string& public_key, std::string_view data,
                       const std::string& algorithm);

}  // namespace opshost::ssh
