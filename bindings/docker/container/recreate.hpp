#pragma once
// Recreates containers.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "bindings/common/environment.hpp"
#include "bindings/docker/container/container.hpp"
#include "bindings/net/secret_text.hpp"

namespace opshost::docker {

struct RecreateOptions {
  std::optional<std::string> image{};
  place::Environment env{};
  std::optional<bool> start{};
  std::optional<bool> keep_old{};  ///< nullopt: lua/replacement.lua has found no files outside of mounts
  bool empty_volumes = false;
  bool keep_settings = false;
  bool ignore_owner = false;       ///< read by lua/replacement.lua
  bool ignore_dependents = false;  ///< the same
  Duration grace = std::chrono::seconds(10);
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(RecreateOptions, "Options for recreating a container",
               (image,
                "another image; settings that came from the old image are then taken from this one. Default is the "
                "same image, even if its name now refers to another one"),
               (env, "environment variables to add or replace"),
               (start, "whether to start it; default is true if the old one is running, paused or restarting"),
               (keep_old,
                "true: keep the old container, stopped, with the name NAME.old-<id> and the restart policy \"no\"; "
                "false: delete it with its files. By default it is kept if it has files outside of mounts"),
               (empty_volumes,
                "true: continue if the new image has moved its VOLUME, so that the container gets an empty one"),
               (keep_settings,
                "true: if the old image is gone, keep the container's command, variables and other settings where the "
                "new image has other ones. The containerd image store drops an image when its name is built again"),
               (ignore_owner, "true: warn instead of refusing if it belongs to Compose, Swarm or Kubernetes"),
               (ignore_dependents,
                "true: continue although other containers link to it or share a namespace with it. Recreate those "
                "afterwards: the label opshost.dependents connects them to the new one"),
               (grace, "time between the old container's stop signal and SIGKILL; default is its own setting"),
               (timeout, "timeout of the whole call; default is the connection's, or 60s, plus the grace"))

// Container::recreate creates a container again from the engine's description: image, labels, environment, mounts
// (including unnamed volumes), networks with fixed addresses and aliases, limits, restart policy. The networks are
// those that it is in now.
//
// The old container loses its restart policy before the new one starts. Otherwise the next start of the engine would
// run both on the same volumes, if the old one is kept or the call is interrupted.
//
// If it fails or is stopped after a request was sent, it asks the engine for the state of the old container and
// restores it. The error (docker.recreate, docker.timeout) has the cause and the state of the old container, and is
// maybe_applied. If only deleting the old container fails, the error says that the new one exists.

}  // namespace opshost::docker
