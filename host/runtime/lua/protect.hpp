#pragma once
// Protected calls from C++ into Lua: catches Lua errors, mostly "not enough memory", before they skip C++ destructors.
#include <functional>
#include <lua.hpp>

namespace opshost::lua {

/// Prepares the state for protect(). Once per VM, before any other code.
void install_protect(lua_State* state);

/// Runs `body` and catches Lua errors. True: `count` results of `body` are on top of the stack. False: the error value
/// is on top. `body` must own no memory while it calls functions that may raise, and must not throw C++ exceptions.
bool protect(lua_State* state, const std::function<int(lua_State*)>& body, int& count);

}  // namespace opshost::lua
