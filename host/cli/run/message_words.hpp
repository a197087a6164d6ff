#pragma once
// The only place where the commands search a message (`tools/lint wording`). These are LuaJIT's words, whose errors
// have no fields. stdlib/internal/front/message_words.lua is the same for Lua.
#include <string_view>

namespace opshost::cli::message_words {

inline bool has(std::string_view whole, std::string_view part) { return whole.find(part) != std::string_view::npos; }

/// The name in `attempt to call field 'popen' (a nil value)`: popen. Empty: another kind of error.
inline std::string_view nil_that_was_used(std::string_view message) {
  constexpr std::string_view kEnd = "' (a nil value)";
  if (!has(message, "attempt to ") || !message.ends_with(kEnd)) return {};
  message.remove_suffix(kEnd.size());
  const auto quote = message.rfind('\'');
  return quote == std::string_view::npos ? std::string_view() : message.substr(quote + 1);
}

inline bool calls_method(std::string_view message) { return has(message, "attempt to call method '"); }

inline bool uses_nil(std::string_view message) {
  return has(message, "attempt to ") && (has(message, "a nil value") || has(message, "nil with"));
}

}  // namespace opshost::cli::message_words
