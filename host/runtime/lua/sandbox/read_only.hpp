#pragma once
// Read-only tables for scripts: modules and LuaJIT's own libraries.
#include <lua.hpp>
#include <string>

namespace opshost::lua {

enum class Missing : unsigned char {
  raises,  ///< for modules: reading an unknown name raises an error with the nearest one
  is_nil,  ///< for Lua's own libraries: portable code tests which functions exist
};

/// Replaces the table on top of the stack by a read-only view. `pairs` works on it (opshost's `pairs` honours __pairs).
/// `finder` is the index of a Lua function that is called for missing names; its result is kept unless it is nil. 0:
/// none. May raise (memory).
void push_read_only(lua_State* state, const std::string& name, Missing missing, int finder = 0);

}  // namespace opshost::lua
