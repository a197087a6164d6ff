// Objects of handle types that stdlib writes in Lua (stdlib/internal/declare.lua, module.handle), as arguments.
#include <doctest/doctest.h>

#include <lua.hpp>
#include <memory>

#include "host/runtime/declare/normalize.hpp"

namespace {

using opshost::Kind;
using opshost::Type;

/// Pushes an object that has the mark of this type.
void push_object(lua_State* state, Type& type) {
  lua_newuserdata(state, 0);
  lua_newtable(state);
  lua_pushlightuserdata(state, &type);
  lua_setfield(state, -2, "__handle");
  lua_setmetatable(state, -2);
}

}  // namespace

TEST_CASE("an object written in Lua fits its own type only") {
  const std::unique_ptr<lua_State, decltype(&lua_close)> owner(luaL_newstate(), lua_close);
  lua_State* state = owner.get();
  Type node{.kind = Kind::handle, .name = "Node", .module = "sample"};
  Type cluster{.kind = Kind::handle, .name = "Cluster", .module = "sample"};
  push_object(state, node);
  opshost::lua::Mismatch mismatch;
  CHECK(opshost::lua::push_normalized(state, 1, node, mismatch));
  CHECK(lua_rawequal(state, 1, -1) == 1);
  CHECK_FALSE(opshost::lua::push_normalized(state, 1, cluster, mismatch));
  CHECK(mismatch.expected == "Cluster");
  lua_newtable(state);
  CHECK_FALSE(opshost::lua::push_normalized(state, lua_gettop(state), node, mismatch));
}
