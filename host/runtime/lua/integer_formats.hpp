#pragma once
// string.format and bit.tohex for 64-bit integers: an ops.int64, or a string of digits that a Lua number would round.
// unknown.cpp implements it, because it has the library of cdata values.
#include <lua.hpp>

namespace opshost::lua {

/// Wraps these functions. The libraries `string` and `bit` must be loaded.
void install_integer_formats(lua_State* state);

}  // namespace opshost::lua
