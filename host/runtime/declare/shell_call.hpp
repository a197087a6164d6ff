#pragma once
// Turns the line of ops.shell into the argv that runs it. The rules are in stdlib/internal/shell.
#include <lua.hpp>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/description.hpp"
#include "host/runtime/declare/accepted_codes.hpp"

namespace opshost::lua {

/// Sets the argv of a shell line, and takes from `accept` the exit codes that would excuse skipped statements.
/// `accept` is null if the call has none. Throws Error("usage.argument") for a line that cannot be checked.
void prepare_shell_line(lua_State* state, Effect effect, Command& command, AcceptedCodes* accept);
template <class Other>
void prepare_shell_line(lua_State* /*state*/, Effect /*effect*/, Other& /*parameter*/, AcceptedCodes* /*accept*/) {}

}  // namespace opshost::lua
