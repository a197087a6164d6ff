#pragma once
// A shape lists the names that a script may read from a table: the name of a record's type and its fields, or no name
// and the columns of a row. Each of these ends with a NUL byte. stdlib/internal/shapes.lua is the part in Lua.
#include <lua.hpp>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// Replaces the shape on top of the stack by a metatable whose `__index` raises for other names. Its field `__shape`
/// has the shape. May raise (memory).
void push_shape_metatable(lua_State* state);

/// True if `type` is a record, or contains one.
bool has_records(const Type& type);

/// Calls watch_fields for the tables in the value at `index` that `type` declares as records, unless they have a
/// metatable. May raise (memory).
void watch_records(lua_State* state, int index, const Type& type);

/// False in a run that opshost 0.8.0 began. Its journal has digests that depend on which tables have a metatable, and
/// its undos may read names that a record lacks.
bool has_strict_fields(lua_State* state);

}  // namespace opshost::lua
