#pragma once
// Reads and writes files in a container through the engine. The container need not run, and needs no programs.
#include <cstdint>
#include <optional>
#include <string>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

using place::ChecksumOptions;
using place::FileType;
using place::ReadFileOptions;
using place::StatOptions;

struct FileInfo : place::FileInfo {
  std::optional<std::uint32_t> uid{};
  std::optional<std::uint32_t> gid{};
  std::optional<std::string> owner{};
  std::optional<std::string> group{};
};
OPSHOST_DERIVED_RECORD(FileInfo, place::FileInfo, "A file, directory or link in a container",
                       (owner, "name of its owner, if it has one; set only by `list`"),
                       (group, "name of its group, like owner"), (uid, "user id of its owner; set only by `list`"),
                       (gid, "its group id, like uid"))

/// Throws Error("usage.argument") for an invalid or relative path.
void check_path(const std::string& path);
/// The final target of the link at a path; nullopt: not a link.
Awaitable<std::optional<std::string>> link_target(Call& call, Container& container, std::string path);
/// True if the engine sees an empty file at the path.
Awaitable<bool> is_empty_file(Call& call, Container& container, std::string path);
/// "\"/etc/x\" does not exist in container web-1"
Error no_such_path(const Container& container, const std::string& path);

/// check_path, and refuses the root directory.
void check_path_to_delete(const std::string& path);

}  // namespace opshost::docker
