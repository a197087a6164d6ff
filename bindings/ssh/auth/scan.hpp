#pragma once
// Reads the host keys of a machine, and compares them with known_hosts.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bindings/net/route.hpp"
#include "bindings/ssh/settings.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/fiber/call.hpp"

namespace opshost::ssh {

enum class KeyStatus : std::uint8_t { known, unknown, changed };
OPSHOST_ENUM(KeyStatus, "Comparison of a key with known_hosts", (known, "known"), (unknown, "new"),
             (changed, "changed"))

struct ScannedKey {
  std::string type{};
  std::string fingerprint{};
  KeyStatus status = KeyStatus::unknown;
  std::string line{};
};
OPSHOST_RECORD(ScannedKey, "A host key of a machine", (type, "\"ssh-ed25519\""),
               (fingerprint, "\"SHA256:...\", the format of ssh-keygen -l"),
               (status,
                "\"known\"; \"new\": known_hosts has no key of this type, and no key contradicts it; \"changed\": "
                "known_hosts has another key, or the host showed none of the known ones"),
               (line, "the line for known_hosts"))

struct HostKeys {
  std::string known_as{};
  std::vector<ScannedKey> keys{};
  std::vector<std::string> unchecked{};
  std::string known_hosts{};
};
OPSHOST_RECORD(HostKeys, "The host keys of a machine", (known_as, "its name in known_hosts: \"[db1]:2222\""),
               (keys, "one per type"),
               (unchecked,
                "types of the keys in known_hosts, if none of them could be requested: then nothing was compared"),
               (known_hosts, "the file for new keys"))

struct HostKeysOptions {
  std::string host{};
  std::optional<std::uint16_t> port{};
  std::optional<std::string> user{};
  net::Via via{};
  std::optional<std::string> known_hosts{};
  std::optional<Duration> connect_timeout{};
  std::vector<std::string> options{};
  std::optional<std::string> config{};
};
OPSHOST_RECORD(HostKeysOptions, "The host whose keys to read; missing values come from ssh_config",
               (host, "name, address, or a name from ssh_config", required),
               (port, "default is that of ssh_config, or 22"),
               (user, "user name, for messages and for settings of ssh_config"),
               (via, "jump host; default is ssh_config's ProxyJump"),
               (known_hosts, "file to compare with; default is ~/.ssh/known_hosts and /etc/ssh/ssh_known_hosts"),
               (connect_timeout, "timeout for the route and all keys; default is that of ssh_config, or 20s"),
               (options, "settings that override the files of ssh_config: {\"ProxyJump=gw\"}"),
               (config, "file to use instead of ~/.ssh/config and /etc/ssh/ssh_config; \"none\": read none"))

/// Options for connecting to a host without a login.
ConnectOptions target_of(HostKeysOptions options);

/// Requests every type of key that libssh2 can check, with a connection for each and without a login. Jump hosts need a
/// login, and their keys have to be known. If one key has changed, or the host shows none of the known keys that were
/// requested, all keys are `changed` and none is `new`. Throws errors of the connection.
Awaitable<HostKeys> host_keys(Call& call, HostKeysOptions options);

}  // namespace opshost::ssh
