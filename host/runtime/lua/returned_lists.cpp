#include "host/runtime/lua/returned_lists.hpp"

#include <algorithm>

#include "host/runtime/lua/markers.hpp"

namespace opshost::lua {

namespace {

/// Its address is the key in the registry of the table of these lists, whose keys are weak.
char returned_lists_key;

/// A record may contain itself. No declared result is nested deeper without that.
constexpr int kDeepestResult = 8;

void push_returned_lists(lua_State* state) {
  lua_pushlightuserdata(state, &returned_lists_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
}

void note_list(lua_State* state, int index) {
  push_returned_lists(state);
  if (lua_isnil(state, -1)) {
    lua_pop(state, 1);
    lua_createtable(state, 0, 0);
    lua_createtable(state, 0, 1);
    lua_pushliteral(state, "k");
    lua_setfield(state, -2, "__mode");
    lua_setmetatable(state, -2);
    lua_pushlightuserdata(state, &returned_lists_key);
    lua_pushvalue(state, -2);
    lua_rawset(state, LUA_REGISTRYINDEX);
  }
  lua_pushvalue(state, index);
  lua_pushboolean(state, 1);
  lua_rawset(state, -3);
  lua_pop(state, 1);
}

bool has_lists_within(const Type& type, int levels) {
  if (type.kind == Kind::list) return true;
  if (levels == 0) return false;
  if (type.kind == Kind::optional || type.kind == Kind::map) return has_lists_within(*type.element, levels - 1);
  return type.kind == Kind::record && std::ranges::any_of(type.fields, [levels](const Field& field) {
           return has_lists_within(*field.type, levels - 1);
         });
}

void note_within(lua_State* state, int index, const Type& type, int levels) {
  if (type.kind == Kind::optional) return note_within(state, index, *type.element, levels);
  if (lua_type(state, index) != LUA_TTABLE || levels == 0) return;
  luaL_checkstack(state, 6, "result nested too deeply");
  if (type.kind == Kind::list) note_list(state, index);
  if (type.kind == Kind::record) {
    for (const auto& field : type.fields) {
      if (!has_lists(*field.type)) continue;
      lua_pushlstring(state, field.name.data(), field.name.size());
      lua_rawget(state, index);
      note_within(state, lua_gettop(state), *field.type, levels - 1);
      lua_pop(state, 1);
    }
  } else if ((type.kind == Kind::list || type.kind == Kind::map) && has_lists(*type.element)) {
    for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1))
      note_within(state, lua_gettop(state), *type.element, levels - 1);
  }
}

}  // namespace

void note_returned_lists(lua_State* state, int index, const Type& type) {
  note_within(state, index, type, kDeepestResult);
}

bool has_lists(const Type& type) { return has_lists_within(type, kDeepestResult); }

bool is_returned_list(lua_State* state, int index) {
  if (lua_type(state, index) != LUA_TTABLE || is_marked_list(state, index)) return false;
  const int top = lua_gettop(state);
  lua_pushvalue(state, index);
  push_returned_lists(state);
  lua_insert(state, -2);
  const bool is_noted = lua_istable(state, -2) && (lua_rawget(state, -2), lua_toboolean(state, -1) != 0);
  lua_settop(state, top);
  return is_noted;
}

}  // namespace opshost::lua
