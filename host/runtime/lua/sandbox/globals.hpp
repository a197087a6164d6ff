#pragma once
// The globals of scripts, for `opshost check`, editors and luacheck. The list is for runs without --unsafe-lua.
#include <span>
#include <string_view>
#include <vector>

namespace opshost {

struct GlobalInfo {
  std::string_view name;
  std::vector<std::string_view> fields{};  ///< of a library; empty for functions and values
};

/// A name of standard Lua that opshost has removed.
struct RemovedName {
  std::string_view name;     ///< "os.execute", "ffi"
  std::string_view instead;  ///< the replacement: "local.run, which has a timeout and appears in plans"
};

/// Sorted by name.
std::span<const GlobalInfo> global_names();
std::span<const RemovedName> removed_names();

/// nullptr: the name was not removed.
const RemovedName* find_removed_name(std::string_view name);

}  // namespace opshost
