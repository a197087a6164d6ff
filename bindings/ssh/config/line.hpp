#pragma once
// Parses one line of ssh_config into a keyword and its values.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::ssh {

struct ConfigLine {
  std::string keyword;             ///< in lower case; empty: a blank line or comment
  std::string rest;                ///< the text after the keyword, unparsed
  std::vector<std::string> words;  ///< the same as words, without quotes, backslashes and comments
  bool open_quote = false;         ///< a closing quote is missing, so the words are unreliable
};

/// Follows OpenSSH since 8.7 for quotes, backslashes before quotes, blanks and themselves, `=` after the keyword, and
/// comments.
ConfigLine read_config_line(std::string_view line);

}  // namespace opshost::ssh
