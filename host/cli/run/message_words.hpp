#pragma once
// The only place where the commands search a message (`tools/lint wording`). Most are LuaJIT's words, whose errors
// have no fields. stdlib/internal/front/message_words.lua is the same for Lua.
#include <string_view>

namespace opshost::cli::message_words {

/// The name in `attempt to call field 'popen' (a nil value)`: popen. Empty: another kind of error.
inline std::string_view nil_that_was_used(std::string_view message) {
  constexpr std::string_view kEnd = "' (a nil value)";
  if (!message.contains("attempt to ") || !message.ends_with(kEnd)) return {};
  message.remove_suffix(kEnd.size());
  const auto quote = message.rfind('\'');
  return quote == std::string_view::npos ? std::string_view() : message.substr(quote + 1);
}

inline bool calls_method(std::string_view message) { return message.contains("attempt to call method '"); }

/// The name in `a ContainerSummary has no field "read"; it has ...`: read. Empty: another kind of error.
inline std::string_view unknown_field(std::string_view message) {
  constexpr std::string_view kStart = " has no field \"";
  const auto start = message.find(kStart);
  if (start == std::string_view::npos) return {};
  message.remove_prefix(start + kStart.size());
  return message.substr(0, message.find('"'));
}

/// True for the stderr of a shell line that stdlib/internal/shell has ended.
inline bool has_ended_line(std::string_view errors) { return errors.contains(", so the line was ended. "); }

inline bool uses_nil(std::string_view message) {
  return message.contains("attempt to ") && (message.contains("a nil value") || message.contains("nil with"));
}

}  // namespace opshost::cli::message_words
