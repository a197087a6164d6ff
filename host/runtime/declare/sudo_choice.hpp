#pragma once
#include <optional>
#include <string>

namespace opshost {

/// The user of --sudo or --sudo-user; nullopt: neither was given. A resume, a saved plan and a shard set the user of
/// their run.
inline std::optional<std::string>& chosen_sudo() {
  static std::optional<std::string> user;
  return user;
}

}  // namespace opshost
