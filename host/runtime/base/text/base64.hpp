#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace opshost {

/// Base64 with padding, without line breaks.
std::string base64_encoded(std::string_view bytes);

/// Skips spaces and line breaks. nullopt: the text is not base64.
std::optional<std::string> base64_decoded(std::string_view text);

}  // namespace opshost
