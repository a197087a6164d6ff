#pragma once
// Detects paths that the engine cannot access. Its file requests see only the container's disk, not what is mounted in
// memory: reads find nothing, and writes go to a hidden file.
#include <string>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// True if the path is in a tmpfs of the container, in its /dev, /proc or /sys, or is a secret or config of Swarm.
/// Follows links as far as the engine sees them.
Awaitable<bool> is_in_memory(Call& call, Container& container, std::string path);

/// Throws Error("docker.in_memory") for such a path.
Awaitable<void> refuse_in_memory(Call& call, Container& container, std::string path);

}  // namespace opshost::docker
