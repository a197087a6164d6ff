#include "bindings/data/yaml/json_style.hpp"

#include <algorithm>
#include <cmath>

#include "bindings/data/yaml/value.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_string.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::yaml {

namespace {

bool is_json_node(const Node& node) {
  if (node.is_anchored || !node.tag.empty()) return false;
  if (node.kind == NodeKind::scalar) {
    const std::string& text = node.text;
    const bool is_number =
        text.find_first_of("0123456789") <= 1 && text.find_first_not_of("0123456789+-.eE") == std::string::npos;
    const bool is_word = text == "true" || text == "false" || text == "null";
    return node.style == Style::double_quoted || (node.style == Style::plain && (is_number || is_word));
  }
  return node.style == Style::flow &&
         std::ranges::all_of(node.elements, [](const Node* element) { return is_json_node(*element); }) &&
         std::ranges::all_of(node.entries, [](const Entry& entry) {
           return entry.first->style == Style::double_quoted && is_json_node(*entry.second);
         });
}

/// The first name and value of a document; nullptr: it has no object with a member.
const Entry* first_entry(const Node& node) {
  if (!node.entries.empty()) return &node.entries.front();
  for (const Node* element : node.elements) {
    if (const Entry* entry = first_entry(*element)) return entry;
  }
  return nullptr;
}

std::string json_scalar(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) {
    if (!is_utf8(*text)) {
      throw Error("data.unwritable", "the text " + describe(value, 40) + " is not UTF-8, which JSON requires");
    }
    return escaped_text(*text);
  }
  const auto* number = value.get_if<double>();
  if (number != nullptr && !std::isfinite(*number)) {
    throw Error("data.unwritable", "JSON cannot represent " + describe(value));
  }
  return scalar_text(value, true);
}

}  // namespace

std::string JsonStyle::write(const Value& value, const std::optional<std::string>& indent) const {
  const auto* list = value.get_if<ValueList>();
  const auto* map = value.get_if<ValueMap>();
  if (list == nullptr && map == nullptr) return json_scalar(value);
  const auto inner = indent ? std::optional(*indent + unit) : std::nullopt;
  std::string members;
  const auto add = [&](const std::string& member) {
    if (!members.empty()) members += inner ? "," : comma;
    members += inner ? "\n" + *inner + member : member;
  };
  if (list != nullptr) {
    for (const Value& element : *list) add(write(element, inner));
  } else {
    for (const auto& [name, field] : *map) add(json_scalar(name) + colon + write(field, inner));
  }
  if (indent && !members.empty()) members += "\n" + *indent;
  return list != nullptr ? "[" + members + "]" : "{" + members + "}";
}

std::optional<JsonStyle> json_style(const Tree& tree, const Node& root) {
  if (root.kind == NodeKind::scalar || !is_json_node(root)) return std::nullopt;
  JsonStyle style;
  if (root.entries.empty() && root.elements.empty()) return style;
  style.unit = indent_before(tree.text(), first_member(root)).value_or("");
  if (const Entry* entry = first_entry(root)) {
    const auto between = tree.text().substr(entry->first->end, entry->second->begin - entry->first->end);
    if (between == ":" || between == " : ") style.colon = between;
    if (between == ":") style.comma = ",";
  }
  return style;
}

std::size_t first_member(const Node& node) {
  return node.entries.empty() ? node.elements.front()->begin : node.entries.front().first->begin;
}

std::optional<std::string> indent_before(std::string_view text, std::size_t offset) {
  const std::size_t last = text.substr(0, offset).find_last_not_of(" \t");
  if (last == std::string_view::npos || text[last] != '\n') return std::nullopt;
  return std::string(text.substr(last + 1, offset - last - 1));
}

}  // namespace opshost::data::yaml
