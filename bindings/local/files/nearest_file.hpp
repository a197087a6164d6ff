#pragma once
// Explains why a path does not exist. Blocking: reads directories.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::local {

/// The names in a directory; empty if it cannot be read. At most a few thousand.
std::vector<std::string> names_in(const std::string& folder);

/// A hint for a path that does not exist: `; did you mean "/etc/hosts"?`, `; there is no "/etcc"`, that "~" is not
/// expanded, or nothing.
std::string why_missing(const std::string& path);

std::string parent_of(std::string_view path);
std::string name_of(std::string_view path);
/// Joins a directory and a name.
std::string joined(const std::string& folder, const std::string& name);

}  // namespace opshost::local
