// Error objects for stdlib.
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/traceback.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

// is_stop(value) -> boolean: true for an error that a script's pcall does not catch
int native_is_stop(lua_State* state) {
  lua_pushboolean(state, is_stop(state, 1) ? 1 : 0);
  return 1;
}

int native_is_error(lua_State* state) {
  lua_pushboolean(state, is_error(state, 1) ? 1 : 0);
  return 1;
}

// locate(error): adds the script's position to the error, if missing
int locate(lua_State* state) {
  lua_settop(state, 1);
  if (is_error(state, 1)) locate_error(state);
  return 0;
}

// new_error(code, message [, fields]) -> error object with the position of the calling script. `fields` are copied:
// target, op, retryable, maybe_applied, detail, cause.
int new_error(lua_State* state) {
  push_error(state, Error(luaL_checkstring(state, 1), std::string(view_at(state, 2))));
  if (lua_istable(state, 3)) {
    for (lua_pushnil(state); lua_next(state, 3) != 0;) {
      lua_pushvalue(state, -2);
      lua_insert(state, -2);
      lua_rawset(state, -4);
    }
    lua_pushliteral(state, "target");
    lua_rawget(state, 3);
    if (lua_type(state, -1) == LUA_TSTRING) {
      const auto target = displayed(view_at(state, -1), Masks::all_but_short);  // as push_error does
      lua_pushlstring(state, target.data(), target.size());
      lua_setfield(state, -3, "target");
    }
    lua_pop(state, 1);
  }
  locate_error(state);
  return 1;
}

// stop_scope(stop) -> id of the ops.deadline block that catches it; 0: none
int native_stop_scope(lua_State* state) {
  lua_pushnumber(state, static_cast<lua_Number>(stop_scope(state, 1)));
  return 1;
}

// as_error(stop) -> the same as an ordinary error, which a script can catch
int as_error(lua_State* state) {
  push_error(state, to_error(state, 1));
  for (const char* field : {"at", "traceback"}) {
    lua_getfield(state, 1, field);
    lua_setfield(state, -2, field);
  }
  return 1;
}

// to_error(value) -> error object: the value itself, or any other raised value converted to one
int native_to_error(lua_State* state) {
  lua_settop(state, 1);
  if (is_error(state, 1)) return 1;
  push_error(state, to_error(state, 1));
  return 1;
}

// new_stop(code, message) -> a stop, for os.exit and unknowns of a plan
int new_stop(lua_State* state) {
  push_stop(state, Error(luaL_checkstring(state, 1), luaL_checkstring(state, 2)), 0);
  if (lua_istable(state, 3)) {
    lua_pushvalue(state, 3);
    lua_setfield(state, -2, "detail");
  }
  locate_error(state);
  return 1;
}

// remember_traceback(coroutine, error): stores the traceback for the report of an uncaught error
int native_remember_traceback(lua_State* state) {
  if (lua_State* inner = lua_tothread(state, 1)) remember_traceback(state, inner, 2);
  return 0;
}

// position() -> the script's current position: "stop.lua:12"
int position(lua_State* state) {
  const auto at = script_position(state);
  lua_pushlstring(state, at.data(), at.size());
  return 1;
}

// remember_frames_inside(xpcall, error): the same, called from the handler of an xpcall
int native_remember_frames_inside(lua_State* state) {
  lua_settop(state, 2);
  remember_frames_inside(state, 1, 2);
  return 0;
}

}  // namespace

void add_error_natives(lua_State* state) {
  set_native(state, "is_stop", native_is_stop);
  set_native(state, "is_error", native_is_error);
  set_native(state, "locate", locate);
  set_native(state, "new_error", new_error);
  set_native(state, "new_stop", new_stop);
  set_native(state, "stop_scope", native_stop_scope);
  set_native(state, "position", position);
  set_native(state, "as_error", as_error);
  set_native(state, "to_error", native_to_error);
  set_native(state, "remember_traceback", native_remember_traceback);
  set_native(state, "remember_frames_inside", native_remember_frames_inside);
}

}  // namespace opshost::lua
