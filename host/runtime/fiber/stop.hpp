#pragma once
// Errors for fibers that were stopped, or that cannot wait.
#include <lua.hpp>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/fiber/fiber.hpp"

namespace opshost::lua {

/// The error of a fiber that was stopped for `reason` while it waited for `waited_for`. `seen` is the last observed
/// state.
Error stop_error(const fiber::Fiber& fiber, StopReason reason, const std::string& waited_for, const std::string& seen);

/// Pushes false and that error as a stop, and returns 2: the outcome of a Waiter. `maybe_applied`: a change was in
/// flight. May raise (memory).
int push_stopped(lua_State* state, const fiber::Fiber& fiber, StopReason reason, const std::string& waited_for,
                 const std::string& seen, bool maybe_applied = false);

/// Throws Error("script.cannot_wait") where Lua cannot be suspended, below a C function such as table.sort, and while a
/// file is read only for what it declares.
void check_may_wait(lua_State* state);

}  // namespace opshost::lua
