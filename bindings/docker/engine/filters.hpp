#pragma once
// Filters for lists and events.
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace opshost::docker {

/// One value of a filter, or several. An object matches several labels if it has all of them.
using FilterValues = std::variant<std::string, std::vector<std::string>>;

/// Builds the API's parameter `filters`: {"name":["web"]}. Empty if no filter has a value. Throws usage.argument for an
/// empty list or text, which would select everything.
std::string filters_text(const std::vector<std::pair<std::string, std::optional<FilterValues>>>& filters);

/// The filter `label`, for engines that lack it: "role" matches any value of that label, "role=broker" only this one.
bool has_labels(const std::map<std::string, std::string>& labels, const std::optional<FilterValues>& wanted);

/// Throws usage.argument for an empty list or text.
void check_filter(const std::string& name, const std::optional<FilterValues>& wanted);

}  // namespace opshost::docker
