#pragma once
// The options for connecting to a host.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bindings/net/route.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::ssh {

/// false: no agent; true: the one in SSH_AUTH_SOCK; text: path of the agent's socket.
using AgentChoice = std::variant<bool, std::string>;

enum class AsUserMethod : std::uint8_t { sudo, su, doas, sudo_login, su_login, sudo_su };
OPSHOST_ENUM(AsUserMethod, "The program that `as_user` uses", (sudo, "sudo"), (su, "su"), (doas, "doas"),
             (sudo_login, "sudo -i"), (su_login, "su -"), (sudo_su, "sudo su -"))

/// A text is one of the methods with paths or flags. lua/switch_method.lua checks it.
using AsUserChoice = std::variant<AsUserMethod, std::string>;

struct ConnectOptions {
  std::string host{};
  std::optional<std::string> name{};
  std::optional<std::uint16_t> port{};
  std::optional<std::string> user{};
  std::optional<std::string> key{};
  Secret passphrase{};
  Secret password{};
  std::optional<std::string> as_user{};  ///< applied by lua/default_user.lua
  std::optional<bool> follow_become{};   ///< applied by lua/inventory.lua
  std::optional<AsUserChoice> as_user_method{};
  Secret as_user_password{};
  std::optional<std::string> socket_user{};
  std::optional<AgentChoice> agent{};
  net::Via via{};
  std::optional<std::string> known_hosts{};
  std::optional<std::string> host_key{};
  std::optional<Duration> connect_timeout{};
  std::optional<Duration> timeout{};
  std::optional<Duration> keepalive{};
  std::vector<std::string> options{};
  std::optional<std::string> config{};
  std::optional<std::string> transport{};
};

OPSHOST_RECORD(
    ConnectOptions, "Options for connecting to a host; missing values come from ~/.ssh/config and /etc/ssh/ssh_config",
    (host, "name, address, or a name from ssh_config", required),
    (name, "name to show beside `host` in plans and journals; default is the port, unless it is 22"),
    (port, "default is that of ssh_config, or 22"),
    (user, "user name for the login; default is that of ssh_config, or the local user"),
    (key,
     "file of the private key, or of a public key whose private key is in the agent; default is ssh_config's "
     "IdentityFile, or ~/.ssh/id_*"),
    (passphrase, "passphrase of the private key, an ops.secret"), (password, "password for the login, an ops.secret"),
    (as_user,
     "default of `as_user` for the commands, files, jobs and sockets of this handle: \"root\". Default is the user of "
     "--sudo, or ssh_as_user of the inventory. false, here or in a call, means the login"),
    (follow_become, "follow ansible_become and its related variables, as with `-i ansible.cfg`, in any inventory"),
    (as_user_method,
     "how all calls with as_user become that user, unless the login is that user; default is sudo. \"sudo -i\", \"su "
     "-\" and \"sudo su -\" give the user's login environment. Paths and flags are allowed: \"/opt/bin/sudo -E\". In "
     "an inventory: "
     "ssh_as_user_method or ansible_become_method"),
    (as_user_password,
     "password in all calls with as_user that give none, an ops.secret: the login's for sudo and doas, the other "
     "user's for su. In an inventory: ssh_as_user_password or ansible_become_password"),
    (socket_user,
     "with `via`: open a Unix socket as this user if the login may not open it; default is `as_user`. \"root\" works "
     "like "
     "`sudo docker`. In an inventory: ssh_socket_user"),
    (agent,
     "true: use the agent in SSH_AUTH_SOCK, or give the path of its socket; false: use none. Default is ssh_config's "
     "IdentityAgent, or the one in SSH_AUTH_SOCK. With `key`, or with IdentitiesOnly in ssh_config, only those keys "
     "are taken from the agent; with `password` none"),
    (via, "jump host; default is ssh_config's ProxyJump, or its ProxyCommand"),
    (known_hosts,
     "file of known host keys; default is that of ssh_config, or ~/.ssh/known_hosts and /etc/ssh/ssh_known_hosts"),
    (host_key,
     "\"strict\": the key has to be known; \"accept-new\": an unknown key is stored; \"SHA256:...\": the fingerprint "
     "that the key must have. Default is strict, or accept-new if ssh_config's StrictHostKeyChecking says so; its "
     "value `no` is treated as strict"),
    (connect_timeout, "timeout for connecting and logging in; default is that of ssh_config, or 20s"),
    (timeout, "default timeout of a call, except copies of files; default is 60s"),
    (keepalive,
     "interval of keep-alive requests while a call waits. The connection is given up when a request has no answer for "
     "four intervals. Requests go out at most every 2s. Default is that of ssh_config, or 15s; 0 disables them"),
    (options,
     "settings in the format of `ssh -o`: {\"ProxyJump=ops@gw\", \"IdentitiesOnly yes\"}. They override the files of "
     "ssh_config; the other options here override them"),
    (config, "file to use instead of ~/.ssh/config and /etc/ssh/ssh_config, like `ssh -F`; \"none\": read none"),
    (transport,
     "\"libssh2\": the built-in client; \"openssh\": the installed ssh, for an open ControlMaster, Kerberos, FIDO "
     "keys, "
     "agent forwarding and the newest algorithms. Default is $OPSHOST_SSH_TRANSPORT, or libssh2. In an inventory: "
     "ssh_transport"))

inline constexpr Duration kConnectTimeout = std::chrono::seconds(20);
/// Default timeout if neither the call nor the connection sets one.
inline constexpr Duration kTimeout = std::chrono::seconds(60);
inline constexpr Duration kKeepalive = std::chrono::seconds(15);
inline constexpr const char* kStrict = "strict";
inline constexpr const char* kAcceptNew = "accept-new";

/// True if `host_key` is a fingerprint.
bool is_pinned(const ConnectOptions& options);
/// True if the options or the environment select the OpenSSH client. Throws Error("usage.argument").
bool uses_openssh(const ConnectOptions& options);
/// True if both can share a connection.
bool same_settings(const ConnectOptions& one, const ConnectOptions& other);
/// "lab@db1:2222", from the options alone.
std::string asked_name(const ConnectOptions& options);
/// "host 10.0.0.7 (web1)", the name in plans and journals. The address identifies the machine for all bindings.
std::string subject_of(const ConnectOptions& options);
/// Throws Error("usage.argument").
void check_settings(const ConnectOptions& options);

}  // namespace opshost::ssh
