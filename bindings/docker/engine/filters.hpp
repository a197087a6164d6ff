#pragma once
// Filters for lists and events.
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace opshost::docker {

/// Builds the API's parameter `filters`: {"name":["web"]}. Empty if no filter has a value.
std::string filters_text(const std::vector<std::pair<std::string, std::optional<std::string>>>& filters);

}  // namespace opshost::docker
