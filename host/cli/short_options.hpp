#pragma once
// Options that also have a short name. The others have none, because single letters mean something else to each tool.
#include <optional>
#include <string>
#include <string_view>

namespace opshost::cli {

/// "-i" for "--inventory"; empty: the option has no short name.
inline std::string short_name_of(std::string_view option) { return option == "--inventory" ? "-i" : ""; }

/// "--inventory" for "-i". Other words stay as they are.
inline std::string long_name_of(const std::string& word) { return word == "-i" ? "--inventory" : word; }

struct OptionWord {
  std::string name;  ///< as it was typed
  std::optional<std::string> value{};
};

/// Splits "--limit=db1", "-i=stage.ini" and "-istage.ini".
inline OptionWord split_option(const std::string& word) {
  const auto start = word.substr(0, 2);
  const bool is_attached = word.size() > 2 && word[2] != '=' && long_name_of(start) != start;
  if (is_attached) return {.name = start, .value = word.substr(2)};
  const auto equals = word.find('=');
  if (equals == std::string::npos) return {.name = word};
  return {.name = word.substr(0, equals), .value = word.substr(equals + 1)};
}

}  // namespace opshost::cli
