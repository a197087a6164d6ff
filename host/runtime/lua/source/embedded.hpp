#pragma once
// The Lua files built into the binary: stdlib/, scripts/ and bindings/*/lua/.
#include <span>
#include <string_view>

struct lua_State;

namespace opshost {

struct EmbeddedFile {
  std::string_view path;  ///< "stdlib/ops.lua", "internal/zk/locking.lua": see cmake/EmbedLua.cmake
  std::string_view text;
  std::string_view bytecode;  ///< with line numbers and the chunk name; empty for a file that is no Lua module
};

/// Sorted by path. Valid until the process ends.
std::span<const EmbeddedFile> embedded_files();
/// All fields are empty if there is no such file.
EmbeddedFile embedded_file(std::string_view path);

/// Like luaL_loadbuffer, without parsing. `chunk_name` must be the one that tools/embed/main.lua gives the file.
int load_embedded(lua_State* state, const EmbeddedFile& file, const char* chunk_name);

}  // namespace opshost
