#include "host/runtime/lua/cut_stdout.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "host/runtime/lua/error_object.hpp"

namespace opshost::lua {

namespace {

constexpr std::array kOutputs{"stdout", "stderr"};

/// Pushes table[name + suffix].
void push_raw_field(lua_State* state, int table, const char* name, const char* suffix = "") {
  lua_pushfstring(state, "%s%s", name, suffix);
  lua_rawget(state, table);
}

double dropped_bytes(lua_State* state, int result, const char* output) {
  push_raw_field(state, result, output, "_dropped");
  const double dropped = lua_tonumber(state, -1);
  lua_pop(state, 1);
  return dropped;
}

bool is_cut(lua_State* state, int result, const char* output) {
  push_raw_field(state, result, output, "_dropped");
  push_raw_field(state, result, "disk_full");
  const bool is_cut = lua_isnumber(state, -2) != 0 && (lua_tonumber(state, -2) > 0 || lua_toboolean(state, -1) != 0);
  lua_pop(state, 2);
  return is_cut;
}

void push_cut_error(lua_State* state, const std::string& output, double dropped) {
  const std::string why = dropped > 0 ? " was longer than `max_output`, so its first " +
                                            std::to_string(static_cast<std::uint64_t>(dropped)) + " bytes were dropped"
                                      : " may be incomplete, because the host's disk was full";
  push_error(state, Error("command.output_cut", "the command's " + output + why));
  locate_error(state);
}

// __index. Upvalue: the __index function that the result had, or nil.
int read_cut_result(lua_State* state) {
  for (const char* output : kOutputs) {
    if (lua_type(state, 2) != LUA_TSTRING || std::string_view(lua_tostring(state, 2)) != output) continue;
    push_cut_error(state, output, dropped_bytes(state, 1, output));
    return lua_error(state);
  }
  if (!lua_isfunction(state, lua_upvalueindex(1))) return 0;
  lua_settop(state, 2);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

void rename_to_tail(lua_State* state, int result, const char* output) {
  lua_pushfstring(state, "%s_tail", output);
  push_raw_field(state, result, output);
  if (lua_isnil(state, -1)) return lua_pop(state, 2);
  lua_rawset(state, result);
  lua_pushstring(state, output);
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
  if (std::ranges::none_of(kOutputs, [&](const char* output) { return is_cut(state, result, output); })) return;
  for (const char* output : kOutputs) {
    if (is_cut(state, result, output)) rename_to_tail(state, result, output);
  }
  push_copy_of_metatable(state, result);
  lua_getfield(state, -1, "__index");
  lua_pushcclosure(state, read_cut_result, 1);
  lua_setfield(state, -2, "__index");
  lua_setmetatable(state, result);
}

}  // namespace opshost::lua
