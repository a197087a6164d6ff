#pragma once
#include <string>
#include <string_view>

namespace opshost {

/// Writes a file that only its owner can read. After a crash it has the old or the new text, whole. What is no file,
/// such as /dev/stdout or a pipe, gets the text as it is. Follows links. Returns 0, or the errno.
int replace_file(const std::string& path, std::string_view text);

}  // namespace opshost
