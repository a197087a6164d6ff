#include "host/runtime/lua/source/embedded.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <lua.hpp>
#include <vector>

// Written by tools/embed/main.lua: the number of files and the sizes of all strings, with 32 bits each, then the
// strings, each followed by a NUL. All paths come first, then all bytecode, then all texts, so that a run touches few
// pages.
extern "C" const char opshost_embedded_blob[];

namespace opshost {

namespace {

std::size_t take_blob_number(const char*& position) {
  std::uint32_t number = 0;
  std::memcpy(&number, position, sizeof number);
  position += sizeof number;
  return number;
}

std::vector<EmbeddedFile> index_blob() {
  const auto columns = {&EmbeddedFile::path, &EmbeddedFile::bytecode, &EmbeddedFile::text};
  const char* numbers = opshost_embedded_blob;
  std::vector<EmbeddedFile> files(take_blob_number(numbers));
  const char* strings = numbers + (files.size() * columns.size() * sizeof(std::uint32_t));
  for (const auto column : columns) {
    for (auto& file : files) {
      const auto size = take_blob_number(numbers);
      file.*column = {strings, size};
      strings += size + 1;
    }
  }
  return files;
}

}  // namespace

std::span<const EmbeddedFile> embedded_files() {
  // Never destroyed, because destructors of other static objects may still run Lua.
  static const auto* const files = new std::vector(index_blob());
  return *files;
}

EmbeddedFile embedded_file(std::string_view path) {
  const auto files = embedded_files();
  const auto found = std::ranges::lower_bound(files, path, {}, &EmbeddedFile::path);
  return found != files.end() && found->path == path ? *found : EmbeddedFile{};
}

int load_embedded(lua_State* state, const EmbeddedFile& file, const char* chunk_name) {
  if (!file.bytecode.empty()) {
    const int status = luaL_loadbufferx(state, file.bytecode.data(), file.bytecode.size(), chunk_name, "b");
    if (status != LUA_ERRSYNTAX) return status;
    // The shared LuaJIT was replaced by one with another bytecode format.
    lua_pop(state, 1);
  }
  return luaL_loadbufferx(state, file.text.data(), file.text.size(), chunk_name, "t");
}

}  // namespace opshost
