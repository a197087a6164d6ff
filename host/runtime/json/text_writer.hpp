#pragma once
// Writes strings and numbers as JSON.
#include <string>
#include <string_view>

namespace opshost::json {

/// True for ASCII without characters to escape, as nearly all texts are.
bool is_plain(std::string_view text);
/// Appends a plain text in quotes, without checks.
void append_plain(std::string& json, std::string_view text);
/// Appends a text in quotes, escaped. Bytes that are not UTF-8 are appended unchanged.
void append_string(std::string& json, std::string_view text);
/// Appends the shortest text that reads back as the same number, whole numbers without a point. Not for NaN and
/// infinity.
void append_number(std::string& json, double number);

}  // namespace opshost::json
