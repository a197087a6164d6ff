#include "host/runtime/declare/returned.hpp"

namespace opshost::lua {

namespace {

// Their addresses are keys: of the record in a metatable, and of the table of streams in the registry.
char record_key;
char streams_key;

/// Pushes the table of all streams, whose keys are weak.
void push_streams(lua_State* state) {
  lua_pushlightuserdata(state, &streams_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  if (!lua_isnil(state, -1)) return;
  lua_pop(state, 1);
  lua_createtable(state, 0, 1);
  lua_createtable(state, 0, 1);
  lua_pushliteral(state, "k");
  lua_setfield(state, -2, "__mode");
  lua_setmetatable(state, -2);
  lua_pushlightuserdata(state, &streams_key);
  lua_pushvalue(state, -2);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

}  // namespace

void note_record(lua_State* state, const Type& record) {
  lua_pushlightuserdata(state, &record_key);
  lua_pushlightuserdata(state, const_cast<Type*>(&record));  // Lua needs a void*; nobody writes through it
  lua_rawset(state, -3);
}

const Type* record_of(lua_State* state, int index) {
  if (lua_type(state, index) != LUA_TTABLE || lua_getmetatable(state, index) == 0) return nullptr;
  lua_pushlightuserdata(state, &record_key);
  lua_rawget(state, -2);
  const auto* record = static_cast<const Type*>(lua_touserdata(state, -1));
  lua_pop(state, 2);
  return record;
}

void mark_stream(lua_State* state) {
  push_streams(state);
  lua_pushvalue(state, -2);
  lua_pushboolean(state, 1);
  lua_rawset(state, -3);
  lua_pop(state, 1);
}

bool is_stream(lua_State* state, int index) {
  if (lua_type(state, index) != LUA_TFUNCTION) return false;
  lua_pushvalue(state, index);
  push_streams(state);
  lua_insert(state, -2);
  lua_rawget(state, -2);
  const bool known = lua_toboolean(state, -1) != 0;
  lua_pop(state, 2);
  return known;
}

}  // namespace opshost::lua
