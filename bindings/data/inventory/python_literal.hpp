#pragma once
#include <optional>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost::data::inventory {

/// Reads a variable's text in an INI file as Ansible does. A Python literal (True, 22, "a text", ['a', 'b'], {'a': 1})
/// becomes its value; a comment may follow. nullopt: the text stays a text. So do numbers too large for 64 bits or a
/// double, and digits with a leading zero.
std::optional<Value> python_literal(std::string_view text);

}  // namespace opshost::data::inventory
