#pragma once
// LuaJIT has one hook, which interrupt.cpp owns.
#include <lua.hpp>

namespace opshost::lua {

/// Calls `each_line` before each line of Lua runs, until the VM is closed.
void set_line_hook(lua_State* state, lua_Hook each_line);

}  // namespace opshost::lua
