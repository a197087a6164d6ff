#pragma once
// The one place at which tests mock, and `--record` observes, the C++ functions of all modules.
#include <lua.hpp>

#include "host/runtime/base/description.hpp"

namespace opshost::lua {

/// Replaces the function on top of the stack, which scripts are about to get. May raise. nullptr: an ordinary run.
inline void (*seam)(lua_State* state, const FunctionInfo& function) = nullptr;

}  // namespace opshost::lua
