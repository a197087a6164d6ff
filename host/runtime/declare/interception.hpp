#pragma once
// Lets a step see the calls of its function, and answer them from the journal
// (stdlib/internal/engine/replay/calls.lua).
#include <lua.hpp>

#include "host/runtime/base/description.hpp"

namespace opshost::lua {

/// Replaces the function on top of the stack by one that passes `native.intercept`, if that is set. May raise.
void make_interceptable(lua_State* state, const FunctionInfo& function);

}  // namespace opshost::lua
