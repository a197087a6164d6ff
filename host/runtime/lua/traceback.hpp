#pragma once
// Tracebacks of errors, across nested coroutines.
#include <lua.hpp>
#include <string>
#include <string_view>

namespace opshost::lua {

/// Stores the traceback of `inner`, a coroutine that ended with the error at `index` of `state`, for error_traceback.
/// May raise (memory).
void remember_traceback(lua_State* state, lua_State* inner, int index);

/// The same for a protected call that will raise its error again: stores the frames inside the innermost call of the
/// function at index `function`. Call it from the error handler.
void remember_frames_inside(lua_State* state, int function, int index);

/// The traceback of the error on top of `thread`'s stack, whose frames must still exist: first the coroutine that
/// raised it, then those around it. opshost's own frames are left out.
std::string error_traceback(lua_State* thread);

/// Length of the position at the start of a message: 7 for "a.lua:3: no". 0: none.
std::size_t position_length(std::string_view message);

}  // namespace opshost::lua
