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

// ops.int64 uses the same mechanism, for 64-bit integers that a Lua number cannot hold exactly.

/// True for ops.int64 and LuaJIT's own 64-bit literals; sets `is_unsigned` and `bits`.
bool to_int64(lua_State* state, int index, bool& is_unsigned, std::uint64_t& bits);
/// May raise (memory).
void push_int64(lua_State* state, bool is_unsigned, std::uint64_t bits);

/// The type number of cdata, which lua.h does not define.
inline constexpr int kLuaCdata = 10;

}  // namespace opshost::lua
