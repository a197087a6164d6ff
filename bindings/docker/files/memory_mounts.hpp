#pragma once
// Detects paths that the engine cannot access. Its file requests see only the container's disk, not what is mounted in
// memory: reads find nothing, and writes go to a hidden file.
#include <string>
#include <vector>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// True if the path is in a tmpfs of the container, in its /dev, /proc or /sys, or is a secret or config of Swarm.
/// Follows links as far as the engine sees them.
Awaitable<bool> is_in_memory(Call& call, Container& container, std::string path);

/// The bind mounts of a running container. The container keeps the files and directories that were mounted at its
/// start. The engine mounts their sources again for each request, so it sees what has replaced them on the host since.
struct LiveBinds {
  std::vector<std::string> destinations{};
  bool is_paused = false;

  [[nodiscard]] bool contain(const std::string& path) const;
};

/// Throws Error("docker.in_memory") for a path in memory.
Awaitable<LiveBinds> refuse_in_memory(Call& call, Container& container, std::string path);

}  // namespace opshost::docker
