#pragma once
// Finds the owner to write into an archive for the engine. Engines count users in different ways:
//
//  - Docker: by the container's ids.
//  - Docker that remaps users (--userns-remap): reports the host's ids, but expects the container's. If there is no
//    such id, it fails after it has deleted the old file.
//  - Podman: always the container's user, whoever owns the file.
#include <cstdint>
#include <optional>
#include <string>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// How an engine counts the users of one container in archives.
struct UserMap {
  bool remapped = false;
  bool counts_as_host = false;  ///< the container was created with --userns=host
  std::uint64_t root_uid = 0;   ///< the host's id of the container's root
  std::uint64_t root_gid = 0;
};

/// The owner of a file to be replaced, from the engine's archive.
struct ArchivedOwner {
  std::uint64_t uid = 0;
  std::uint64_t gid = 0;
  bool by_podman = false;
};

struct FileOwner {
  std::uint64_t uid = 0;
  std::uint64_t gid = 0;
};

/// For "/var/lib/docker/100000.100000", the folder of an engine that remaps users. nullopt: the engine does not.
std::optional<FileOwner> root_of_remapped(const std::string& engine_folder);

/// The owner to write into the archive, so that the file belongs to `uid` and `gid` in the container. Without them the
/// owner stays as in `before`; a new file belongs to root. Throws Error("docker.owner") if the engine cannot set this
/// owner, docker.not_running if only the running container could tell the current owner.
Awaitable<FileOwner> owner_to_write(Call& call, Container& container, std::string path,
                                    std::optional<ArchivedOwner> before, std::optional<std::uint64_t> uid,
                                    std::optional<std::uint64_t> gid);

}  // namespace opshost::docker
