#include "bindings/data/toml/reader.hpp"

// NOLINTBEGIN(*-macro-*,readability-identifier-naming): the library is configured by macros
#define TOML_ENABLE_FORMATTERS 0
#define TOML_MAX_NESTED_VALUES 60
// Some assertions of toml++ fail for invalid texts that its parser then rejects.
#define TOML_ASSERT(condition) static_assert(true)
// NOLINTEND(*-macro-*,readability-identifier-naming)
#include <toml++/toml.h>

#include <algorithm>
#include <sstream>

#include "bindings/data/limits.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data {

namespace {

/// toml++ cannot be interrupted, and its time grows with the square of the number of tables.
constexpr std::size_t kLargestToml = std::size_t{1024} * 1024;
constexpr std::size_t kDeepestToml = 60;

Error toml_too_deep(const std::string& file, TextPlace place) {
  return document_error("data.limit", file, place, "the document has more than 60 levels of nesting");
}

/// The offset of the last character of the string that begins at `at`.
std::size_t toml_string_end(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string triple(3, quote);
  const std::string closer = text.substr(at).starts_with(triple) ? triple : std::string(1, quote);
  for (at += closer.size(); at < text.size(); ++at) {
    if (text.substr(at).starts_with(closer)) return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    if (quote == '"' && text[at] == '\\') ++at;
  }
  return text.size();
}

/// toml++ limits nested values, but not dotted keys: a very long one overflows its stack.
void check_dotted_keys(std::string_view text, const std::string& file) {
  std::size_t dots = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char character = text[at];
    if (character == '"' || character == '\'') at = toml_string_end(text, at);
    if (character == '#') at = std::min(text.find('\n', at), text.size()) - 1;
    if (character == '\n' || character == ',' || character == '=') dots = 0;
    if (character == '.' && ++dots > kDeepestToml) throw toml_too_deep(file, text_place(text, at));
  }
}

TextPlace toml_place(const toml::source_region& region) { return {region.begin.line, region.begin.column}; }

Value toml_value(const toml::node& node, const std::string& file, std::size_t depth) {
  check_interrupt();
  if (depth > kDeepestToml) throw toml_too_deep(file, toml_place(node.source()));
  if (const auto* table = node.as_table()) {
    ValueMap fields;
    for (const auto& [key, field] : *table) fields.emplace_back(key.str(), toml_value(field, file, depth + 1));
    return fields;
  }
  if (const auto* array = node.as_array()) {
    ValueList elements;
    for (const auto& element : *array) elements.push_back(toml_value(element, file, depth + 1));
    return elements;
  }
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* integer = node.as_integer()) return integer->get();
  if (const auto* number = node.as_floating_point()) return number->get();
  if (const auto* flag = node.as_boolean()) return flag->get();
  std::ostringstream text;
  if (const auto* date = node.as_date()) text << date->get();
  if (const auto* time = node.as_time()) text << time->get();
  if (const auto* both = node.as_date_time()) text << both->get();
  return text.str();
}

}  // namespace

Value read_toml(std::string_view text, const std::string& file) {
  if (text.size() > kLargestToml) {
    throw document_error("data.limit", file, {}, "the text is larger than 1MiB, the limit for TOML; split it");
  }
  check_dotted_keys(text, file);
  try {
    return toml_value(toml::parse(text), file, 0);
  } catch (const toml::parse_error& error) {
    std::string problem(error.description());
    const TextPlace place = toml_place(error.source());
    if (problem.contains("TOML_MAX_NESTED_VALUES")) throw toml_too_deep(file, place);
    constexpr std::string_view kPrefix = "Error while parsing";
    if (problem.starts_with(kPrefix)) problem.replace(0, kPrefix.size(), "invalid");
    const bool is_duplicate = problem.contains("cannot redefine");
    throw document_error(is_duplicate ? "data.duplicate_key" : "data.syntax", file, place, problem);
  }
}

std::string toml_library_version() {
  return std::to_string(TOML_LIB_MAJOR) + "." + std::to_string(TOML_LIB_MINOR) + "." + std::to_string(TOML_LIB_PATCH);
}

}  // namespace opshost::data
