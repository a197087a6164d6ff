#pragma once
// Errors of this binding, with the host, the stage, what was observed and what to do.
#include <cstdint>
#include <optional>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::ssh {

/// The stage at which a connection or command failed.
enum class Stage : std::uint8_t { config, connect, key_exchange, host_key, auth, channel, command };
OPSHOST_ENUM(Stage, "The stage that a connection reached", (config, "config"), (connect, "connect"),
             (key_exchange, "key exchange"), (host_key, "host key"), (auth, "auth"), (channel, "channel"),
             (command, "command"))

struct ConnectionFailure {
  std::string host{};
  std::uint16_t port = 0;
  std::string user{};
  Stage stage = Stage::connect;
  std::optional<std::string> fingerprint{};
  std::optional<std::string> key_type{};
  std::optional<std::string> key{};
};
OPSHOST_RECORD(ConnectionFailure, "The connection that failed, and its stage", (host, "name or address as given"),
               (port, "its port"), (user, "the login"), (stage, "the stage that it reached"),
               (fingerprint, "fingerprint of the host key, in the format of ssh-keygen -l"),
               (key_type, "type of the host key: \"ssh-ed25519\""), (key, "the host key in base64, as in known_hosts"))

/// Advice for an error that the other transport would cure.
inline constexpr const char* kUseOpenssh =
    "use the OpenSSH client: transport = \"openssh\", ssh_transport in an inventory, or OPSHOST_SSH_TRANSPORT";

const char* stage_name(Stage stage);

/// Error "ssh.lost" with maybe_applied, for a command that was sent. `message` has to say that it may have run.
Error lost_command(const std::string& name, const std::string& message);

/// Error "ssh.lost": "lab@db1: channel: the connection was lost: WHY".
Error lost_error(const std::string& name, Stage stage, const std::string& why);

}  // namespace opshost::ssh
