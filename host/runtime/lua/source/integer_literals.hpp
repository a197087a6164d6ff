#pragma once
// A script's integer literals from 10^14 on are ops.int64, like those of documents. As a Lua number, such a literal
// would be another table key than the same id from a server, and from 2^53 on it would be rounded.
#include <lua.hpp>
#include <string_view>

namespace opshost::lua {

/// Like luaL_loadbufferx. Line numbers and syntax errors are those of `text`.
int load_with_exact_literals(lua_State* state, std::string_view text, const char* chunk_name, const char* mode);

}  // namespace opshost::lua
