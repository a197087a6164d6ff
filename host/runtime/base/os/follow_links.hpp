#pragma once
#include <optional>
#include <string>

namespace opshost {

/// Resolves all symbolic links of a path. The target of the last one need not exist. nullopt: see errno.
std::optional<std::string> follow_links(const std::string& path);

}  // namespace opshost
