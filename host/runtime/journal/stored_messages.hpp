#pragma once
// Reads the messages of errors in journals. Releases have stored these words, so they never change here.
#include <string>
#include <string_view>

namespace opshost::journal::stored_messages {

/// For the error of a stopped command. Records of 0.7.0 and before lack the field `was_killed`.
inline bool says_killed(std::string_view message) {
  const auto has = [message](std::string_view words) { return message.contains(words); };
  return (has(" was killed") || has(" and killed")) && !has("could not be killed");
}

/// Begins the reason with which a replaced run is abandoned; the id of the replacing run follows.
inline constexpr std::string_view kReplacedBy = "replaced by the run ";

/// Empty: the run was not replaced.
inline std::string successor(const std::string& reason) {
  return reason.starts_with(kReplacedBy) ? reason.substr(kReplacedBy.size()) : std::string();
}

}  // namespace opshost::journal::stored_messages
