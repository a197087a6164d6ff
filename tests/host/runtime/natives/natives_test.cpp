// Functions that only stdlib calls: they check which of opshost's own objects they get.
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "tests/host/support/test_runtime.hpp"

using namespace opshost;

TEST_CASE("a native refuses an object of another kind") {
  test::TestRuntime test;
  lua_State* state = test.runtime.vm().state();
  lua::push_natives(state);
  lua_getfield(state, -1, "stop");
  lua_getfield(state, -2, "latch");
  lua_call(state, 0, 1);
  REQUIRE(lua_pcall(state, 1, 0, 0) != 0);
  CHECK(lua_tostring(state, -1) == std::string("bad argument #1 to '?' (opshost.group expected, got userdata)"));
}

TEST_CASE("a command's own file can require a module before the first fiber starts") {
  test::TestRuntime test;
  lua_State* state = test.runtime.vm().state();
  REQUIRE(luaL_loadstring(state, "return (...).globals.require('ops.list').contains({ 7 }, 7)") == 0);
  lua::push_natives(state);
  REQUIRE(lua_pcall(state, 1, 1, 0) == 0);
  CHECK(lua_toboolean(state, -1) == 1);
}
