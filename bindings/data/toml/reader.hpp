#pragma once
// Reads TOML with toml++.
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost::data {

/// `text` is UTF-8. Dates and times become texts in the form of RFC 3339. Throws Error data.syntax,
/// data.duplicate_key or data.limit, and Interrupted.
Value read_toml(std::string_view text, const std::string& file);

std::string toml_library_version();

}  // namespace opshost::data
