#pragma once
// The lists that functions have returned, which are `[]` in a document also if they are empty. They have no metatable
// for that: a script may set its own, and the digests in journals depend on metatables.
#include <lua.hpp>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// Notes the value at `index`, and the values in it, if `type` declares them as lists. May raise (memory).
void note_returned_lists(lua_State* state, int index, const Type& type);
/// True if note_returned_lists has something to do for this type.
bool has_lists(const Type& type);

/// True for such a list, unless it is also a marked one (markers.hpp).
bool is_returned_list(lua_State* state, int index);

/// Like value_from_lua, but an empty returned list is like a script's own `{}`. So the call that a journal or a saved
/// plan has recorded does not depend on where a list came from. value.cpp implements it.
Value argument_from_lua(lua_State* state, int index);

}  // namespace opshost::lua
