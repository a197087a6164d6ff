#pragma once
// Parses types in declarations of stdlib: "duration?", "string[]", "table<string, integer>", '"stop"|"collect"'.
#include <string>
#include <string_view>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// The type for the text. Names of records are searched in `module` first, including its C++ types, then in all
/// modules. Throws Error("internal.declaration") if the declaring file has a mistake.
const Type& type_from_text(const std::string& module, std::string_view text);

/// Stores a record or enumeration declared in Lua until the process ends. A second declaration replaces the first one
/// in place.
Type& keep_type(Type type);

/// Makes the records and enumerations of a C++ function available to Lua declarations of its module.
void publish_types(const std::string& module, const Type& type);

}  // namespace opshost::lua
