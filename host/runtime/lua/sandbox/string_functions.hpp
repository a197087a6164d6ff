#pragma once
// Replacements for string.find, match, gmatch, gsub and rep that Ctrl-C and deadlines can stop. LuaJIT's own can run
// for minutes without a check. Results and error texts are the same.
#include <lua.hpp>

namespace opshost::lua {

/// Replaces these functions in the `string` library, which must be loaded. Method calls such as ("x"):find(...) use
/// them, too.
void install_string_functions(lua_State* state);

}  // namespace opshost::lua
