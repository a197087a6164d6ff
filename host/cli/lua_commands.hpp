#pragma once
// The commands that are written in Lua: stdlib/internal/commands/declared.lua.
#include "host/cli/session.hpp"

namespace opshost::cli {

/// Inserts each of them at its place among `commands`, which must outlive them.
void add_lua_commands(std::vector<Command>& commands, const Modules& modules);

}  // namespace opshost::cli
