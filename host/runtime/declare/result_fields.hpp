#pragma once
// Raises an error when a script reads a field that the type of a record lacks.
#include <lua.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// The most similar field, for a message.
std::optional<std::string> meant_field(const Type& record, std::string_view name);

/// Adds this check to the table on top of the stack. May raise (memory).
void watch_fields(lua_State* state, const Type& record);

}  // namespace opshost::lua
