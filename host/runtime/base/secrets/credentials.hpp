#pragma once
// Which lines of a file a journal may keep, and a report show: none that may hold a password. Unlike redact(), which
// must leave sentences readable, this blanks whatever is in doubt.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace opshost {

/// True for a path or a line with a word for credentials, such as "pass", "key" or "token", also within other words.
bool speaks_of_credentials(std::string_view text);

/// True if one of these lines, counted from 1, may belong to credentials: such a word stands within 3 lines, above it
/// in the same block, list, section or paragraph, or the text is a Secret of Kubernetes. `lines` are in order.
bool are_near_credentials(std::string_view text, const std::vector<std::int64_t>& lines);

/// "***" for a line that looks as if it had a secret without a word for it: a long random word, a hash,
/// name:value@host, or `-p` and `-u` of a command.
std::string recorded_line(std::string_view line);

}  // namespace opshost
