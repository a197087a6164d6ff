#pragma once
// Comments, words and braces of keepalived.conf, read as keepalived reads them from 2.2.0 on.
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::keepalived {

inline constexpr std::size_t kNowhere = std::string_view::npos;

/// A line without blanks and comment. Offsets are those of the whole text.
struct Line {
  std::size_t begin = 0;
  std::size_t end = 0;             ///< behind the last byte that counts, without a final backslash
  std::size_t last = 0;            ///< the same, with the final backslash
  std::size_t comment = kNowhere;  ///< where its # or ! stands
  bool is_continued = false;       ///< a backslash ends the line
  bool has_open_quote = false;
  bool has_escaped_sign = false;  ///< its comment begins with \# or \!, which 2.0.9 to 2.1.5 take for text
  bool is_comment_continued = false;
};

/// Reads the line from `begin` to its line break at `end`.
Line scan_line(std::string_view text, std::size_t begin, std::size_t end);

/// A word without its quotes, and where it stands with them.
struct Word {
  std::string text{};
  std::size_t begin = 0;
  std::size_t end = 0;
};

struct Words {
  std::vector<Word> words{};
  bool has_open_quote = false;
};

/// The words of most statements: "a b" is one word, and a quote within a word begins the next one.
Words plain_words(std::string_view text);
/// The words of a command: also 'a b', quotes within a word, and escapes such as \x20.
Words command_words(std::string_view text);

/// The first { or } outside of quotes; kNowhere if there is none.
std::size_t find_brace(std::string_view text);

inline bool is_blank(char c) { return c == ' ' || c == '\t'; }
inline bool begins_comment(char c) { return c == '#' || c == '!'; }

}  // namespace opshost::keepalived
