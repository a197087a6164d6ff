#pragma once
#include <string>
#include <string_view>

namespace opshost::cli {

/// Writes a file that does not exist yet, with its folders. Throws Error script.exists or script.not_writable.
void write_new_file(const std::string& path, std::string_view text);

}  // namespace opshost::cli
