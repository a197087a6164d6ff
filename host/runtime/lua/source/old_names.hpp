#pragma once
// Built-in script modules that have been renamed. An old name still loads the module, and a site's copy under the old
// name still replaces it.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::lua {

/// The present name of a module: `name` itself, unless that is an old one.
std::string current_module_name(const std::string& name);

/// The earlier names of the module with this present name.
std::vector<std::string> old_module_names(std::string_view name);

/// The text of a module that only loads the one with this name.
std::string forwarder_to(std::string_view name);

/// True for such a text, with or without comments. `opshost scripts export` wrote these files for the old names.
bool is_forwarder_to(std::string_view name, std::string_view text);

}  // namespace opshost::lua
