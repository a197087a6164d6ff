#pragma once
// Files of the state folder are private. In a folder with the setgid bit they get its group and that group's
// permissions, whatever the umask is.
#include <string>
#include <string_view>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::journal {

/// Applies that rule to a file or folder. Returns 0 or an errno.
int share_with_group(const std::string& path);

/// open(2) with O_CREAT; sets errno.
Descriptor open_state_file(const std::string& path, int flags);

/// Like replace_file.
int replace_state_file(const std::string& path, std::string_view text);

}  // namespace opshost::journal
