#pragma once
// The result of a command whose stdout or stderr is incomplete. No script may take a part for the whole.
#include <lua.hpp>

namespace opshost::lua {

/// If the value on top of the stack is such a result, renames a cut `stdout` to `stdout_tail`, and a cut `stderr` to
/// `stderr_tail`. Reading the old name then raises command.output_cut. May raise (memory).
void guard_cut_stdout(lua_State* state);

}  // namespace opshost::lua
