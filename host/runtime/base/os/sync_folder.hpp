#pragma once
// Syncs a folder after a file in it was created or renamed: without that, a power cut can lose the file's name.
#include <string>

namespace opshost {

/// Returns 0 once the folder's names are durable, else the errno. "", the parent of a plain name, means the current
/// folder. A folder without read permission (EACCES) and a file system without such a sync (EINVAL) count as done,
/// since nothing else can be tried.
int sync_folder(const std::string& path) noexcept;

}  // namespace opshost
