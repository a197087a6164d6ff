#pragma once
// Reads what OpenSSH's ssh_config says about a connection: target, user, keys, and which host keys to trust. Follows
// ssh's rules. Throws, with the line, for a setting that it cannot follow; ignores settings that affect none of these.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bindings/ssh/config/environment.hpp"
#include "bindings/ssh/config/this_machine.hpp"
#include "bindings/ssh/config/values.hpp"
#include "host/runtime/base/time.hpp"

namespace opshost::ssh {

/// The host to look up, and the options that override the files.
struct ConfigRequest {
  std::string host;
  std::optional<std::string> user{};
  std::optional<std::uint16_t> port{};
  std::vector<std::string> options{};  ///< in the format of `ssh -o`
  std::optional<std::string> file{};   ///< replaces the two default files; "none": read no file
  /// Keywords in lower case that the caller has decided already. They are ignored in the files.
  std::vector<std::string> settled{};
};

/// What to do with an unknown host key: StrictHostKeyChecking.
enum class UnknownHosts : std::uint8_t { refuse, store, accept };

/// A value and its place, for errors.
struct ConfigText {
  std::string text;
  std::string place;  ///< "/root/.ssh/config:3"
};

struct ClientConfig {
  std::string host;  ///< host to connect to; the canonical name if CanonicalizeHostname is on
  std::optional<std::uint16_t> port{};
  std::optional<std::string> user{};
  std::optional<std::string> host_key_alias{};
  std::vector<JumpHop> jumps{};
  std::optional<ConfigText> proxy_command{};    ///< only a command that is not a jump with ssh
  std::optional<std::string> identity_agent{};  ///< path of its socket; empty: none; nullopt: the one in SSH_AUTH_SOCK
  std::vector<std::string> identity_files{};
  std::vector<std::string> certificate_files{};
  bool identities_only = false;
  bool public_keys = true;
  std::vector<std::string> methods{};  ///< of the login, in the order to try
  bool prefers_questions = false;      ///< PreferredAuthentications names keyboard-interactive
  bool proxy_passes_descriptor = false;
  bool has_control_path = false;
  bool forwards_agent = false;
  bool forks_after_login = false;
  std::vector<SentVariable> environment{};
  std::optional<std::vector<std::string>> user_known_hosts{};
  std::optional<std::vector<std::string>> global_known_hosts{};
  std::vector<ConfigText> revoked_host_keys{};
  std::optional<ConfigText> known_hosts_command{};
  UnknownHosts unknown_hosts = UnknownHosts::refuse;
  std::optional<Duration> connect_timeout{};  ///< zero: not set
  std::optional<Duration> alive_every{};
};

/// Throws Error("ssh.config") for a relevant line that cannot be followed, and HasToWait like `machine`.
ClientConfig read_client_config(const ConfigRequest& request, const ThisMachine& machine);

/// Throws Error("usage.argument") for an option that `ssh -o` would refuse.
void check_config_option(const std::string& option);

}  // namespace opshost::ssh
