#pragma once
// Writes JSON strings.
#include <string>
#include <string_view>

namespace opshost {

/// Appends `text` as a JSON string. Bytes that are not UTF-8 become U+FFFD, so that every reader accepts the line.
/// The spelling must not change: the digest of a saved plan is computed from it.
void append_json_string(std::string& json, std::string_view text);
/// For documents of scripts: bytes that are not UTF-8 stay as they are, and DEL is escaped, as YAML requires.
void append_json_bytes(std::string& json, std::string_view text);

/// True for ASCII without characters to escape, as nearly all texts are.
bool is_plain_json_string(std::string_view text);
/// Appends such a text in quotes, without checks.
void append_plain_json_string(std::string& json, std::string_view text);

}  // namespace opshost
