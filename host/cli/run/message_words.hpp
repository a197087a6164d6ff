#pragma once
// The only place where the commands search a message or an advice (`tools/lint wording`). It is for words whose author
// cannot set a field of the error. stdlib/internal/front/message_words.lua is the same for Lua.
#include <string>
#include <string_view>

namespace opshost::cli::message_words {

inline bool has(std::string_view whole, std::string_view part) { return whole.find(part) != std::string_view::npos; }

// Worded by LuaJIT.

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

// Worded by libraries and modules, which may be a site's own.

inline bool advises_abandon(std::string_view message) {
  return has(message, "End this run with `") && has(message, "opshost abandon");
}

inline bool suggests_name(std::string_view message) {
  return has(message, "did you mean") || has(message, "the nearest");
}

/// A declared advice, for a message that suggests no name.
inline std::string without_suggestion(const std::string& advice) {
  return advice.substr(0, advice.find("; the message suggests a similar one"));
}

/// A declared advice, for a run whose rollback has to continue.
inline std::string for_rollback(std::string advice) {
  for (const std::string_view words : {"then run or resume it", "then resume"}) {
    if (const auto at = advice.find(words); at != std::string::npos)
      return advice.replace(at, words.size(), "then resume with --rollback");
  }
  return advice;
}

}  // namespace opshost::cli::message_words
