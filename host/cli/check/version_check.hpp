#pragma once
// `opshost version --check SCRIPT`: whether this version has what a script and its libraries use. No declaration says
// since when a name exists, so an unknown one may be of a newer opshost, or misspelt; both stop the script.
#include <string>
#include <vector>

#include "host/cli/binding.hpp"

namespace opshost::cli {

/// "opshost 0.1.0 (3c887c4)"
std::string version_text();

/// Returns the exit code.
int check_version(const std::vector<std::string>& scripts, const Modules& modules);

}  // namespace opshost::cli
