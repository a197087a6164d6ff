#pragma once
// Argument checks for functions written in Lua, with the same types and messages as for C++ functions.
#include "host/runtime/declare/convert.hpp"

namespace opshost::lua {

/// Checks the value at `index` and pushes its normal form: durations in seconds, sizes in bytes, records as new tables
/// with defaults. False: nothing is pushed, see `mismatch`. May raise (memory).
bool push_normalized(lua_State* state, int index, const Type& type, Mismatch& mismatch);

/// True for an object of this handle type, which stdlib declares and builds (declare.lua, module.handle).
bool is_lua_handle(lua_State* state, int index, const Type& type);

/// The argument error for a Lua literal where this type is expected ("expected string, got number 755"); empty: no
/// error. `name` is the argument's or field's.
std::string literal_problem(lua_State* state, const Type& type, std::string_view literal, std::string_view name);

}  // namespace opshost::lua
