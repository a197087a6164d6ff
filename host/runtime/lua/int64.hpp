#pragma once
// ops.int64: the integers from 10^14 on, which LuaJIT would print with an exponent. They are cdata, because only cdata
// can be compared with numbers. Each value has one object, so that it works as the key of a table.
#include <cstdint>
#include <lua.hpp>
#include <string>

namespace opshost::lua {

/// The smallest magnitude of an ops.int64.
inline constexpr std::int64_t kSmallestInt64 = 100'000'000'000'000;

bool is_int64(lua_State* state, int index);
/// True for ops.int64 and LuaJIT's own 64-bit literals; sets `is_unsigned` and `bits`.
bool to_int64(lua_State* state, int index, bool& is_unsigned, std::uint64_t& bits);
/// The digits of such a value; empty for other values.
std::string int64_text(lua_State* state, int index);
/// True for a Lua number, and for an ops.int64 that a Lua number holds exactly.
bool to_exact_double(lua_State* state, int index, double& out);

/// Pushes a Lua number below kSmallestInt64, and otherwise an ops.int64. May raise (memory).
void push_int64(lua_State* state, bool is_unsigned, std::uint64_t bits);
/// The same for a whole number below 2^53. Any other number is pushed as it is: Lua may have rounded it.
void push_whole_as_int64(lua_State* state, double number);

/// Pushes the metamethods, for stdlib/internal/cdata.lua. May raise (memory).
void push_int64_methods(lua_State* state);

}  // namespace opshost::lua
