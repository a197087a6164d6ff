#pragma once
// JSON is YAML too, but its readers accept only JSON. So what is written into a JSON text is JSON, in that text's
// layout.
#include <optional>
#include <string>

#include "bindings/data/yaml/tree.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::data::yaml {

struct JsonStyle {
  std::string colon = ": ";  ///< between a name and its value
  std::string comma = ", ";  ///< between two members in one line
  std::string unit = "  ";   ///< one level of indentation; empty: the whole document is one line

  /// With `indent`, that of the value's first line, each member gets a line. Throws Error data.unwritable.
  [[nodiscard]] std::string write(const Value& value, const std::optional<std::string>& indent) const;
};

/// The layout of a document that is an object or a list of JSON; nullopt for other YAML.
std::optional<JsonStyle> json_style(const Tree& tree, const Node& root);

/// Offset of the first name or element of a collection that is not empty.
std::size_t first_member(const Node& node);
/// The blanks in front of `offset`, if nothing else is in front of it in its line.
std::optional<std::string> indent_before(std::string_view text, std::size_t offset);

}  // namespace opshost::data::yaml
