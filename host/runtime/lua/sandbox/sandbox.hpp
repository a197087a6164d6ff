#pragma once
// The globals of scripts, and the strict environment of each file.
//
// Scripts are trusted code; LuaJIT is not a security boundary. The sandbox removes only what would bypass the gate (a
// plan must not change anything), the interrupt (bytecode) or the VM's invariants (ffi, debug).
#include <lua.hpp>

namespace opshost::lua {

/// Pushes a fresh table of the globals scripts may use, and makes it the state's global table.
void push_script_globals(lua_State* state, bool unsafe_lua);

/// Makes Lua's own libraries in the table at `globals` read-only. Call it after the prelude, which changes them.
void seal_script_globals(lua_State* state, int globals, bool unsafe_lua);

/// Pushes the environment of one file: it reads globals and refuses undeclared names. `lax` (--unsafe-lua, the REPL):
/// plain Lua rules.
void push_environment(lua_State* state, bool lax);

/// Stores the native functions for stdlib in the registry.
void keep_natives(lua_State* state, int index);
void push_natives(lua_State* state);

}  // namespace opshost::lua
