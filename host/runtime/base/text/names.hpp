#pragma once
// "Did you mean": finds the known name nearest to a misspelt one.
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace opshost {

/// The most similar candidate: an edit distance of at most a third of its length, where a swap counts as one edit.
/// nullopt: no candidate is similar enough.
std::optional<std::string> nearest_name(std::string_view name, std::span<const std::string> candidates);

/// `; did you mean "timeout"?`, or an empty string.
std::string did_you_mean(std::string_view name, std::span<const std::string> candidates);

}  // namespace opshost
