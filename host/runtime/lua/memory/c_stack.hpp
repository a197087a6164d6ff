#pragma once
// Checks the C stack. Nested coroutines and callbacks of C functions use it without Lua's own limit, and LuaJIT would
// crash; with this check the script gets a "stack overflow" error.
#include <lua.hpp>

namespace opshost::lua {

/// True if the C stack is too full for another call into Lua. Cheap: one comparison.
bool c_stack_is_short() noexcept;

/// Raises Lua's "stack overflow" in that case.
void check_c_stack(lua_State* state);

}  // namespace opshost::lua
