#pragma once
// Stops a running script from another thread. The watchdog sets a request and sends a signal to the Lua thread. The
// signal handler sets the VM's count hook (LuaJIT allows lua_sethook in a handler). The hook raises the error, and so
// does every native loop that may run long (patterns, string.rep). Compiled (JIT) loops run no hook, so the JIT is off
// by default.
#include <lua.hpp>

#include "host/runtime/base/stop_reason.hpp"

namespace opshost::lua {

class ScriptRunner;

/// Makes the calling thread the Lua thread for interrupts. Only one VM at a time in a process.
void install_interrupt(lua_State* main, const ScriptRunner& runner);
void remove_interrupt();

/// From any thread: requests that the running script stops for `reason`.
void request_interrupt(StopReason reason) noexcept;

/// On the Lua thread, also inside the VM: requests a garbage collection before the script's next instruction.
void request_collection() noexcept;

/// True if the running script must stop now. Cheap enough for inner loops (one relaxed load).
bool interrupt_pending() noexcept;

/// Raises the stop as a Lua error that no pcall of a script catches. The calling C++ frame must own nothing, because
/// its destructors do not run.
[[noreturn]] void raise_interrupt(lua_State* state);

/// Call it when the script gives control back: drops a pending request, because the scheduler now stops the fiber
/// itself.
void interrupt_served(lua_State* state) noexcept;

/// Between two scripts, on the Lua thread: drops requests for the last script.
void forget_interrupt() noexcept;

}  // namespace opshost::lua
