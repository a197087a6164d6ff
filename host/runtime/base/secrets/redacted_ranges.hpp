#pragma once
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/unescape.hpp"

namespace opshost {

/// The parts that redact() replaces, in any order; they may overlap.
std::vector<TextRange> redacted_ranges(std::string_view text);

/// The whole words that are short secrets; see displayed.hpp.
std::vector<TextRange> short_secret_ranges(std::string_view text);

}  // namespace opshost
