#pragma once
// Typed unknowns: the results of changes in a plan. They are LuaJIT cdata, because cdata can raise an error for `==
// nil`, `#` and pairs; a table or userdata would silently give a wrong answer.
#include <lua.hpp>
#include <string>
#include <vector>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// Pushes an unknown of that type; `label` names it ("stdout of change 7"). Comparing, counting or iterating it raises
/// plan.unknown, and so does reading a boolean or optional field. For Kind::nothing it pushes nil. For a boolean or
/// optional it raises plan.unknown at once, because `if` would treat the unknown as true.
void push_unknown(lua_State* state, const Type& type, const std::string& label);
/// False for a boolean or optional.
bool can_be_unknown(const Type& type);
/// Pushes the stop plan.unknown for the value that `label` names. May raise (memory).
void push_plan_unknown(lua_State* state, const std::string& label);

/// The type of an unknown, and its `label`; nullptr: not an unknown.
const Type* unknown_type(lua_State* state, int index, std::string* label);
/// True for an unknown; `label` receives its name.
bool is_unknown(lua_State* state, int index, std::string* label = nullptr);

/// The labels of all unknowns so far. Their texts ("<stdout of change 1>") may be part of others.
std::vector<std::string> unknown_labels(lua_State* state);

/// Pushes the result of stdlib/internal/cdata.lua, which also has the type of ops.int64. May raise (memory).
void push_cdata_library(lua_State* state);
/// Calls a function of that library with the value at `index` and pushes its two results. Protected, because callers
/// must not raise: false on an error.
bool ask_cdata_library(lua_State* state, const char* function, int index);

/// Makes string.format and bit.tohex keep all digits of an ops.int64, and of a string that a Lua number would round.
/// The libraries `string` and `bit` must be loaded.
void install_integer_formats(lua_State* state);

/// The type number of cdata, which lua.h does not define.
inline constexpr int kLuaCdata = 10;

}  // namespace opshost::lua
