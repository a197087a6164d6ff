#pragma once
// What a call has returned, as its declaration says: the printer shows times as times and reads streams.
#include <lua.hpp>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// Notes in the metatable on top of the stack that its tables are such records. May raise (memory).
void note_record(lua_State* state, const Type& record);
/// The record that the table at `index` was returned as; nullptr: another value.
const Type* record_of(lua_State* state, int index);

/// Marks the function on top of the stack: it returns the next item at each call, nil at the end. May raise (memory).
void mark_stream(lua_State* state);
bool is_stream(lua_State* state, int index);

}  // namespace opshost::lua
