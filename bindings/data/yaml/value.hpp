#pragma once
// Converts YAML to Values and back.
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/yaml/tree.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::data::yaml {

/// The meaning of an unquoted text in YAML 1.2's core schema, with one exception: digits with a leading zero (a file
/// mode) stay text. nullopt: a number that does not fit; number_problem has the reason.
std::optional<Value> plain_value(std::string_view text);
std::string number_problem(std::string_view text);

/// The meaning of a scalar. Quoted or tagged !!str it is a text. Throws Error (document_error.hpp).
Value scalar_value(const Tree& tree, const Node& node);

using ScalarValue = Value(const Tree& tree, const Node& node);

/// Converts a node, with aliases and merges (<<) expanded. Throws Error: data.limit if the result gets too large.
Value to_value(const Tree& tree, const Node& node, ScalarValue& scalar = scalar_value);

/// Reads a text with one document; an empty text is null. Throws Error.
Value read(std::string_view text, const std::string& file);
Value only_document(const Tree& tree);
/// Reads all documents of a text.
std::vector<Value> read_all(std::string_view text, const std::string& file);
/// The same for a caller with other rules for unquoted texts, such as those of YAML 1.1. Each unquoted text is a map
/// whose only name is a NUL byte. With `allows_duplicates` a map may have a name twice; in Lua the last one wins.
std::vector<Value> read_all_marked(std::string_view text, const std::string& file, bool allows_duplicates);

/// Writes block style, with names in the map's order and a final line break. Throws Error data.unwritable for an Opaque
/// and for text that is not UTF-8.
std::string write(const Value& value);

/// The text after "name:" or, with `in_list`, after "-": from the blank or line break to the final line break.
std::string write_indented(const Value& value, std::size_t indent, bool in_list);

/// A UTF-8 text in double quotes, as both JSON and YAML read it.
std::string escaped_text(std::string_view text);

/// A value on one line: lists and maps in [] and {}, texts quoted if necessary. With `in_flow` more texts need quotes.
std::string scalar_text(const Value& value, bool in_flow);

}  // namespace opshost::data::yaml
