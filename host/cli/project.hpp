#pragma once
// The project file opshost.toml: a team's inventory, script folders and vault password.
// stdlib/internal/front/project.lua reads it.
#include <optional>
#include <string>

#include "host/cli/binding.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::cli {

/// The value of --project for a command that uses no project file.
inline constexpr const char* kNoProject = "none";

/// Applies the named project file, or else the nearest one in the working directory and its parents. Only the first
/// call has an effect. Returns {file, inventory, scripts, vault_password_file}, or null without a project. Throws
/// Error for a file that is invalid or unsafe.
const Value& use_project(const std::optional<std::string>& named, const Modules& modules);

/// The inventory without --inventory: that of OPSHOST_INVENTORY, else that of the project in use.
std::optional<std::string> default_inventory();

}  // namespace opshost::cli
