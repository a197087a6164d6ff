#pragma once
// What a saved plan stores only as a digest. Unlike redact(), which must leave sentences readable, this takes whatever
// is in doubt. A run compares its parameters with those digests, so these rules must never change.
#include <string>
#include <string_view>

namespace opshost {

/// True for a path or a line with a word for credentials, such as "pass", "key" or "token", also within other words.
bool speaks_of_credentials(std::string_view text);

/// "***" for a line that looks as if it had a secret without a word for it: a long random word, a hash,
/// name:value@host, or `-p` and `-u` of a command.
std::string recorded_line(std::string_view line);

}  // namespace opshost
