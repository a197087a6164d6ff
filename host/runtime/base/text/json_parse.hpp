#pragma once
#include <optional>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost {

/// Parses one JSON document. Integers that fit become integers, other numbers doubles. nullopt: not JSON, or nested
/// deeper than 128 levels.
std::optional<Value> parse_json(std::string_view text);

}  // namespace opshost
