#pragma once
// The result of a command whose stdout was longer than `max_output`. No script may take the end for the whole.
#include <lua.hpp>

namespace opshost::lua {

/// If the value on top of the stack is such a result, renames its `stdout` to `stdout_tail`. Reading `stdout` then
/// raises command.output_cut. May raise (memory).
void guard_cut_stdout(lua_State* state);

}  // namespace opshost::lua
