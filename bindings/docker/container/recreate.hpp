#pragma once
// Recreates containers.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/container/container.hpp"
#include "bindings/net/secret_text.hpp"

namespace opshost::docker {

struct RecreateOptions {
  std::optional<std::string> image{};
  std::map<std::string, net::SecretText> env{};
  bool start = true;
  bool keep_old = false;
  Duration grace = std::chrono::seconds(10);
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(RecreateOptions, "Options for recreating a container",
               (image,
                "another image; settings that came from the old image are then taken from this one. Default is the "
                "same image, even if its name now refers to another one"),
               (env, "environment variables to add or replace"), (start, "false: do not start it"),
               (keep_old, "keep the old container, stopped, with the name NAME.old-<id>"),
               (grace, "time between the old container's stop signal and SIGKILL; default is its own setting"),
               (timeout, "timeout of the whole call; default is the connection's, or 60s, plus the grace"))

// Container::recreate creates a container again from the engine's description: image, labels, environment, mounts
// (including unnamed volumes), networks with fixed addresses and aliases, limits, restart policy. Data outside of
// mounts is lost with the old container. A fixed MAC address is kept for the network it was created with; engines do
// not report those of further networks (Docker 25 and newer).
//
// Before any change, a warning names the containers that link to the old one or use its network.
//
// If it fails or is stopped after a request was sent, it asks the engine for the state of the old container and
// restores it. The error (docker.recreate, docker.timeout) has the cause and the state of the old container, and is
// maybe_applied. If only deleting the old container fails, the error says that the new one exists.

}  // namespace opshost::docker
