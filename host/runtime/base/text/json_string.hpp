#pragma once
// Strings in JSON log lines.
#include <string>
#include <string_view>

namespace opshost {

/// Appends `text` as a JSON string. Bytes that are not UTF-8 become U+FFFD, so that every reader accepts the line.
void append_json_string(std::string& json, std::string_view text);

}  // namespace opshost
