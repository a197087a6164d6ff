#include "host/runtime/lua/cut_stdout.hpp"

#include <cstdint>
#include <string>

#include "host/runtime/lua/error_object.hpp"

namespace opshost::lua {

namespace {

void push_cut_error(lua_State* state, double dropped) {
  push_error(state, Error("command.output_cut", "the command's stdout was longer than `max_output`, so its first " +
                                                    std::to_string(static_cast<std::uint64_t>(dropped)) +
                                                    " bytes were dropped"));
  locate_error(state);
}

// __index. Upvalues: the number of dropped bytes, the __index function that the result had, or nil.
int read_cut_result(lua_State* state) {
  lua_pushliteral(state, "stdout");
  if (lua_rawequal(state, 2, -1) != 0) {
    push_cut_error(state, lua_tonumber(state, lua_upvalueindex(1)));
    return lua_error(state);
  }
  if (!lua_isfunction(state, lua_upvalueindex(2))) return 0;
  lua_settop(state, 2);
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

void rename_stdout(lua_State* state, int result) {
  lua_pushliteral(state, "stdout_tail");
  lua_pushliteral(state, "stdout");
  lua_rawget(state, result);
  if (lua_isnil(state, -1)) return lua_pop(state, 2);
  lua_rawset(state, result);
  lua_pushliteral(state, "stdout");
  lua_pushnil(state);
  lua_rawset(state, result);
}

/// All results of a type share their metatable, so this one needs its own.
void push_copy_of_metatable(lua_State* state, int result) {
  lua_createtable(state, 0, 2);
  const int copy = lua_gettop(state);
  if (lua_getmetatable(state, result) == 0) return;
  for (lua_pushnil(state); lua_next(state, copy + 1) != 0;) {
    lua_pushvalue(state, -2);
    lua_insert(state, -2);
    lua_rawset(state, copy);
  }
  lua_settop(state, copy);
}

}  // namespace

void guard_cut_stdout(lua_State* state) {
  if (!lua_istable(state, -1)) return;
  const int result = lua_gettop(state);
  luaL_checkstack(state, 6, "result nested too deeply");
  lua_pushliteral(state, "stdout_dropped");
  lua_rawget(state, result);
  const double dropped = lua_tonumber(state, -1);
  lua_pop(state, 1);
  if (dropped <= 0) return;
  rename_stdout(state, result);
  push_copy_of_metatable(state, result);
  lua_pushnumber(state, dropped);
  lua_getfield(state, -2, "__index");
  lua_pushcclosure(state, read_cut_result, 2);
  lua_setfield(state, -2, "__index");
  lua_setmetatable(state, result);
}

}  // namespace opshost::lua
