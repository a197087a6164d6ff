#pragma once
// Finds files in a site's script folders that seem to replace a built-in module, but have a wrong name or place.
#include <string>
#include <vector>

namespace opshost::lua {

/// One message for each such file, with the name that it needs. A file that another one names in a string is the site's
/// own module, and so is a procedure. `fixed_modules`: the bindings and stdlib, which no file can replace.
std::vector<std::string> unused_overrides(const std::vector<std::string>& folders,
                                          const std::vector<std::string>& fixed_modules);

}  // namespace opshost::lua
