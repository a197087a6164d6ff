#pragma once
// Reads the messages of errors in journals. Releases have stored these words, so they never change here.
#include <string_view>

namespace opshost::journal::stored_messages {

/// For the error of a stopped command. Records of 0.7.0 and before lack the field `was_killed`.
inline bool says_killed(std::string_view message) {
  const auto has = [message](std::string_view words) { return message.contains(words); };
  return (has(" was killed") || has(" and killed")) && !has("could not be killed");
}

}  // namespace opshost::journal::stored_messages
