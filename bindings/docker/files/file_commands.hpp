#pragma once
// File operations that the engine has no request for. They use programs of the container, so it has to run and to have
// them.
#include <string>
#include <vector>

#include "bindings/docker/files/files.hpp"

namespace opshost::docker {

// The names ListOptions and DeleteOptions belong to containers.
struct ListFilesOptions : place::ListOptions {};
OPSHOST_DERIVED_RECORD(ListFilesOptions, place::ListOptions, "Options for listing a directory")
struct DeletePathOptions : place::DeleteOptions {};
OPSHOST_DERIVED_RECORD(DeletePathOptions, place::DeleteOptions, "What to delete")

// Members of Container. Each throws docker.not_found if the path does not exist, docker.not_running, and docker.exit
// with the program's output.

/// Parses the output of the script for `list`. For each entry: "MODE SIZE MTIME UID GID USER GROUP\n" (mode in
/// hexadecimal, time in seconds), then the name and a link's target, each with a NUL byte. Throws
/// Error("docker.protocol").
std::vector<FileInfo> entries_of(const std::string& output, const std::string& directory);

}  // namespace opshost::docker
