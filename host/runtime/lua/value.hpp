#pragma once
// Converts Lua values to data (base/value.hpp) and back.
#include <lua.hpp>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost::lua {

/// The value at `index` for a message: `string "abc"`, `number 5`, `nil`, `table`, `Container`.
std::string describe_value(lua_State* state, int index);

/// Converts any Lua value to data: tables to lists or maps, ops.null to null; handles, functions and secrets to their
/// safe text. Cycles, depth beyond 64 and more than a million values are cut, with a marker.
Value value_from_lua(lua_State* state, int index);
/// Pushes data as a Lua value. An Opaque becomes its text, a null in a list or map ops.null. May raise (memory).
void push_value(lua_State* state, const Value& value);
/// The same as value_from_lua; returns false if the value was cut.
bool whole_value_from_lua(lua_State* state, int index, Value& out);

/// Pushes a Lua number below 10^14, from there on an ops.int64. May raise (memory).
void push_integer(lua_State* state, std::int64_t value);
void push_unsigned(lua_State* state, std::uint64_t value);

/// True for a whole number without lost digits: up to 2^53 no other integer rounds to the same Lua number.
bool is_exact(double number);
/// The number as text without lost digits: "9007199254740992", "1.5", "nan".
std::string number_text(double number);
/// A table's key as text, for messages and names of fields.
std::string key_text(lua_State* state, int index);

}  // namespace opshost::lua
