#pragma once
// Declarations (base/description.hpp, base/type.hpp) as Lua tables with the same field names. An empty text is nil, an
// enumeration its name, a duration seconds. A type is the same table wherever it appears. All of these may raise.
#include <lua.hpp>

#include "host/runtime/base/description.hpp"

namespace opshost::lua {

/// The table also has `qualified`: "Container:stop".
void push_declaration(lua_State* state, const FunctionInfo& function);
void push_declaration(lua_State* state, const Type* type);

/// The type whose table is at `index`. Throws Error for any other value.
const Type& declared_type_at(lua_State* state, int index);

/// Adds `declarations` to the table of natives on top of the stack.
void add_declaration_tables(lua_State* state);

}  // namespace opshost::lua
