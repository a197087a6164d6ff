#pragma once
#include <lua.hpp>

namespace opshost::cli {

/// Prints the values of one evaluated line, which are on top of the stack of its ended fiber. On a terminal: as a
/// person reads them (stdlib/internal/echo.lua), in a fiber of their own that Ctrl-C ends. Otherwise: one a line,
/// strings unquoted, tables by their __tostring or in Lua syntax. A stream is read to its end in both cases.
void print_values(lua_State* thread, int count);

/// True if one of these values is a function. It may be a stream, so printing it can wait and fail.
bool has_function(lua_State* thread, int count);

}  // namespace opshost::cli
