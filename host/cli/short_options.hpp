#pragma once
// Options that also have a short name. The others have none, because single letters mean something else to each tool.
#include <string>
#include <string_view>

namespace opshost::cli {

/// "-i" for "--inventory"; empty: the option has no short name.
inline std::string short_name_of(std::string_view option) { return option == "--inventory" ? "-i" : ""; }

/// "--inventory" for "-i". Other words stay as they are.
inline std::string long_name_of(const std::string& word) { return word == "-i" ? "--inventory" : word; }

}  // namespace opshost::cli
