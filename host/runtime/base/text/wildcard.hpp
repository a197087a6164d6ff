#pragma once
// Matches names against patterns with `*` and `?`.
#include <string_view>

namespace opshost {

/// `*` matches any text, `?` any one byte. Case-sensitive. Unlike fnmatch, brackets and backslashes are ordinary
/// characters: known_hosts has names such as "[db1]:2222".
bool matches_wildcard(std::string_view pattern, std::string_view text);

}  // namespace opshost
