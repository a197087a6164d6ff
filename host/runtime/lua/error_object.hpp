#pragma once
// Error objects: the Lua form of opshost::Error, which scripts catch.
//
// An error object is a table {code, message, target, op, retryable, maybe_applied, detail, cause, at}. A *stop*
// (cancel, an outer deadline, a plan's unknown, os.exit) has the same fields but another metatable: pcall does not
// catch it.
#include <cstdint>
#include <lua.hpp>
#include <string>

#include "host/runtime/base/error.hpp"

namespace opshost::lua {

/// Creates the two metatables; once per VM.
void install_errors(lua_State* state);

/// All of these may raise (memory).
void push_error(lua_State* state, const Error& error);
/// `scope` is the id of the ops.deadline block that turns this stop into an ordinary error; 0: none.
void push_stop(lua_State* state, const Error& error, std::uint64_t scope);

bool is_error(lua_State* state, int index);  ///< an error object of either kind
bool is_stop(lua_State* state, int index);
std::uint64_t stop_scope(lua_State* state, int index);

/// The position where an error object was raised; empty if unknown.
std::string error_position(lua_State* state, int index);

/// Converts any Lua error value to an Error: an error object to its original, a string to "script.error" (or
/// "script.memory"), any other value to its description.
Error to_error(lua_State* state, int index);

/// The position of the innermost script frame, "script.lua:12"; native functions and opshost's own Lua are skipped. A
/// tail call (`return f()`) has no frame: if no frame is left, the start of the fiber's function is returned. Empty
/// outside of scripts.
std::string script_position(lua_State* state);
/// Pops the function on top of the stack and returns where it begins: "script.lua:12", or "script.lua" for a whole
/// file. Empty for native functions and opshost's own.
std::string function_position(lua_State* state);
/// Adds position and traceback to the error object on top of the stack, if missing. May raise (memory).
void locate_error(lua_State* state);

/// Prefix of the chunk names of opshost's own Lua. Positions and the interrupt hook skip such chunks.
inline constexpr const char* kInternalChunk = "=[opshost]";
bool is_internal_chunk(const char* source);

/// The error as one line: "script.lua:12: local.run: exit code 3: ... [local.exit]".
std::string one_line(const Error& error, const std::string& at);

}  // namespace opshost::lua
