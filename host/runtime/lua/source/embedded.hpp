#pragma once
// The Lua files built into the binary: stdlib/ and scripts/.
#include <span>
#include <string_view>

namespace opshost {

struct EmbeddedFile {
  std::string_view path;  ///< from the project's root: "stdlib/ops.lua"
  std::string_view text;
};

/// Sorted by path. Valid until the process ends.
std::span<const EmbeddedFile> embedded_files();

}  // namespace opshost
