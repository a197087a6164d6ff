#include "host/runtime/lua/source/embedded.hpp"

#include <doctest/doctest.h>

#include <lua.hpp>
#include <memory>
#include <string>

namespace opshost {
namespace {

struct EmbeddedModules {
  std::unique_ptr<lua_State, void (*)(lua_State*)> state{luaL_newstate(), lua_close};

  // A 64-bit literal loads the FFI, which LuaJIT keeps alive only through package.loaded.
  EmbeddedModules() { luaL_openlibs(state.get()); }

  /// Pops a function.
  [[nodiscard]] std::string pop_chunk_name() const {
    lua_Debug info{};
    lua_getinfo(state.get(), ">S", &info);
    return info.source;
  }
};

TEST_CASE_FIXTURE(EmbeddedModules, "each built-in module loads from its bytecode") {
  int modules = 0;
  for (const auto& file : embedded_files()) {
    if (!file.path.ends_with(".lua") || file.path.starts_with("internal/examples/")) continue;
    const std::string path(file.path);
    INFO(path);
    REQUIRE(load_embedded(state.get(), file, "=parsed") == 0);
    CHECK(pop_chunk_name().starts_with(path.starts_with("scripts/") ? "@" + path : "=[opshost] "));
    ++modules;
  }
  CHECK(modules > 1000);
}

TEST_CASE_FIXTURE(EmbeddedModules, "a LuaJIT with another bytecode format gets the source") {
  auto file = embedded_file("stdlib/ops/text.lua");
  REQUIRE(load_embedded(state.get(), file, "=parsed") == 0);
  CHECK(pop_chunk_name() == "=[opshost] ops.text");

  std::string other_version(file.bytecode);
  other_version.at(3) = 99;
  file.bytecode = other_version;
  REQUIRE(load_embedded(state.get(), file, "=parsed") == 0);
  CHECK(pop_chunk_name() == "=parsed");
  CHECK(lua_gettop(state.get()) == 0);
}

}  // namespace
}  // namespace opshost
