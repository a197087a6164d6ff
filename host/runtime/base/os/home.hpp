#pragma once
#include <cstdlib>
#include <string>

namespace opshost {

/// Replaces a leading "~/" by the home directory. For files with settings and credentials, which every tool finds so.
inline std::string in_home(const std::string& path) {
  const char* home = std::getenv("HOME");
  return path.starts_with("~/") && home != nullptr ? home + path.substr(1) : path;
}

}  // namespace opshost
