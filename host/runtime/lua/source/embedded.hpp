#pragma once
// The Lua files built into the binary: stdlib/, scripts/ and bindings/*/lua/.
#include <span>
#include <string_view>

namespace opshost {

struct EmbeddedFile {
  std::string_view path;  ///< "stdlib/ops.lua", "internal/zk/locking.lua": see cmake/EmbedLua.cmake
  std::string_view text;
};

/// Sorted by path. Valid until the process ends.
std::span<const EmbeddedFile> embedded_files();

}  // namespace opshost
