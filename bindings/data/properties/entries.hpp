#pragma once
// The entries of a Java properties text, read by the rules of java.util.Properties.load, with their places in the text.
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/in_place.hpp"

namespace opshost::data::properties {

/// One name and its value. An entry takes several lines if the lines before its last one end in a backslash.
struct Entry {
  std::string name{};
  std::string value{};
  std::size_t begin = 0;  ///< of the entry's first line
  std::size_t name_end = 0;
  std::size_t value_begin = 0;
  std::size_t value_end = 0;
  std::size_t end = 0;         ///< behind the last line's break
  bool has_separator = false;  ///< "=" or ":"; otherwise blanks separate the value, or there is none
};

struct Entries {
  std::vector<Entry> all{};
  /// The text ends in a backslash, or in the line break behind one: what is appended would continue the last entry.
  bool is_open = false;
};

/// Bytes that are not ASCII are UTF-8 if the whole text is, else Latin-1, as PropertyResourceBundle reads them. Throws
/// Error data.syntax where Java fails, or where its versions differ, and data.limit as check_lines (limits.hpp) does.
Entries read_entries(const Source& source);

/// A name, or a value, as every Java reader gets it: ASCII, with \uXXXX for all other characters. `is_separated`: "="
/// or ":" is in front of the value. Throws Error data.unwritable for text that is not UTF-8.
std::string written_name(const std::string& name);
std::string written_value(const std::string& value, bool is_separated);

}  // namespace opshost::data::properties
