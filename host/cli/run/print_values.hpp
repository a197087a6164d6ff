#pragma once
#include <lua.hpp>

namespace opshost::cli {

/// Prints the values of one evaluated line, which are on top of the stack of its ended fiber. On a terminal: as a
/// person reads them (stdlib/internal/echo.lua), in a fiber of their own that Ctrl-C ends. Otherwise: one a line,
/// strings unquoted, tables by their __tostring or in Lua syntax.
void print_values(lua_State* thread, int count);

}  // namespace opshost::cli
