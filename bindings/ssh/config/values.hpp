#pragma once
// Parses values of ssh_config: ports, times, choices, jump hosts.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/time.hpp"

namespace opshost::ssh {

/// "22", or the name of a service: "ssh". nullopt: invalid.
std::optional<std::uint16_t> port_of(const std::string& text);
/// "90", "1m", "1h30m"; the default unit is seconds. See sshd_config(5), TIME FORMATS.
std::optional<Duration> time_of(const std::string& text);
/// "yes", "no", "true", "false".
std::optional<bool> flag_of(const std::string& text);

/// One jump host, from ProxyJump or from a ProxyCommand that runs ssh.
struct JumpHop {
  std::optional<std::string> user{};
  std::string host{};
  std::optional<std::uint16_t> port{};
  std::optional<std::string> key{};
  std::optional<std::string> config{};  ///< replaces the default files
  std::vector<std::string> options{};   ///< in the format of `ssh -o`
};
/// Parses "user@jump1:22,ssh://jump2". Throws Error("ssh.config"); the caller adds the place to the message.
std::vector<JumpHop> jump_hops(std::string_view text);

/// The jump hosts of "ssh -W %h:%p user@jump", which has the same effect as ProxyJump. nullopt: another program, or an
/// option that opshost does not support.
std::optional<std::vector<JumpHop>> jumps_of_command(std::string_view proxy_command);

}  // namespace opshost::ssh
