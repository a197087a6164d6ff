#pragma once
// Native functions for stdlib only: fibers, groups, deadlines, errors, declarations, text.
#include <functional>
#include <lua.hpp>
#include <new>
#include <string>
#include <string_view>
#include <utility>

namespace opshost::lua {

/// Adds all native functions to the table on top of the stack. May raise (memory).
void add_natives(lua_State* state);

/// Parts of add_natives, one for each file: functions that wait, are called very often, or work on Lua's stack.
/// declared.hpp has the others.
void add_fiber_natives(lua_State* state);
void add_error_natives(lua_State* state);
void add_loader_natives(lua_State* state);
void add_declare_natives(lua_State* state);
void add_unknown_natives(lua_State* state);
void add_text_natives(lua_State* state);
void add_pause_natives(lua_State* state);
void add_output_natives(lua_State* state);
void add_journal_natives(lua_State* state);
void add_question_natives(lua_State* state);

/// Pushes the result of stdlib/internal/NAME.lua. May raise.
void push_internal(lua_State* state, const char* name);

/// Runs `body`, which returns its number of results, or kPark after it has parked the fiber. A thrown Error is raised
/// as a Lua error.
int native_body(lua_State* state, const std::function<int()>& body);

/// Sets field `name` of the table on top of the stack to the function.
void set_native(lua_State* state, const char* name, lua_CFunction function);

/// The string argument at `index`, valid while it is on the stack. Raises if it is not a string.
std::string_view view_at(lua_State* state, int index);

/// A text field of the table at `index`; empty if it is not a string.
std::string field_text(lua_State* state, int index, const char* field);
/// A boolean field of the table at `index`; false if it is absent.
bool field_flag(lua_State* state, int index, const char* field);

/// Pushes a new T, which is deleted with its last reference in Lua. Each T has its own `kind`.
template <class T, class... Arguments>
void push_object(lua_State* state, const char* kind, Arguments&&... arguments) {
  void* memory = lua_newuserdata(state, sizeof(T));
  if (luaL_newmetatable(state, kind) != 0) {
    set_native(state, "__gc", [](lua_State* closing) {
      static_cast<T*>(lua_touserdata(closing, 1))->~T();
      return 0;
    });
    lua_pushstring(state, kind);
    lua_setfield(state, -2, "__metatable");
  }
  new (memory) T(std::forward<Arguments>(arguments)...);
  lua_setmetatable(state, -2);
}
/// The T at index 1. Raises for any other value.
template <class T>
T& object_at(lua_State* state, const char* kind) {
  return *static_cast<T*>(luaL_checkudata(state, 1, kind));
}

}  // namespace opshost::lua
