#pragma once
// Markers for documents: null, and lists that are recognizable when empty. Lua's tables have neither.
#include <lua.hpp>

namespace opshost::lua {

/// Creates both metatables; once per VM.
void install_markers(lua_State* state);

/// Pushes ops.null: a userdata that is true in conditions, equals only itself and prints "null".
void push_null(lua_State* state);
bool is_null(lua_State* state, int index);

/// Makes the hidden fields of a table real (stdlib/internal/overlooked.lua), for readers that bypass metamethods.
void lay_open(lua_State* state, int index);

/// Pushes the metatable of lists. getmetatable returns the text "list" to scripts.
void push_list_metatable(lua_State* state);
/// True for a table marked as a list, whatever it contains now: by that metatable, or by `is_list = true` in its own.
bool is_marked_list(lua_State* state, int index);

}  // namespace opshost::lua
