#include "bindings/data/assignments/words.hpp"

#include <algorithm>

#include "bindings/data/limits.hpp"

namespace opshost::data::assignments {

namespace {

constexpr std::string_view kWordEnds = " \t\n;&|<>()";
/// A malicious text could end the stack otherwise.
constexpr std::size_t kDeepest = 60;

bool is_one_of(std::string_view characters, char c) { return characters.contains(c); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_name_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }

/// True if a "$" in front of this character is more than a "$".
bool begins_expansion(char next, bool is_in_quotes) {
  return is_name_letter(next) || is_digit(next) || is_one_of("@*#?-$!{([", next) ||
         (!is_in_quotes && (next == '\'' || next == '"'));
}

/// True if this follows a variable that arithmetic changes: "= 1", "+= 1", "<<= 1", "++".
bool assigns(std::string_view behind) {
  behind.remove_prefix(std::min(behind.find_first_not_of(" \t\n"), behind.size()));
  if (behind.starts_with("++") || behind.starts_with("--")) return true;
  if (behind.starts_with("<<=") || behind.starts_with(">>=")) return true;
  if (!behind.empty() && is_one_of("+-*/%&^|", behind.front())) behind.remove_prefix(1);
  return behind.starts_with('=') && !behind.starts_with("==");
}

/// True if a variable behind this text is changed by it: "++".
bool is_stepped(std::string_view before) {
  before = before.substr(0, before.find_last_not_of(" \t\n") + 1);
  return before.ends_with("++") || before.ends_with("--");
}

}  // namespace

std::size_t name_length(std::string_view text) {
  if (text.empty() || !is_name_letter(text.front())) return 0;
  const auto end = std::find_if_not(text.begin(), text.end(), [](char c) { return is_name_letter(c) || is_digit(c); });
  return static_cast<std::size_t>(end - text.begin());
}

std::vector<std::string_view> names_set_by_arithmetic(std::string_view expression) {
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < expression.size();) {
    const std::size_t length = name_length(expression.substr(i));
    const bool is_name = length > 0 && (i == 0 || !is_digit(expression[i - 1]));
    if (is_name && (assigns(expression.substr(i + length)) || is_stepped(expression.substr(0, i)))) {
      names.push_back(expression.substr(i, length));
    }
    i += std::max<std::size_t>(length, 1);
  }
  return names;
}

std::string_view WordScanner::peek_word() const {
  return text_.substr(at_, std::min(text_.find_first_of(kWordEnds, at_), text_.size()) - at_);
}

void WordScanner::skip_blanks() {
  while (true) {
    if (peek() == ' ' || peek() == '\t') {
      ++at_;
    } else if (peek() == '\\' && peek(1) == '\n') {
      at_ += 2;
    } else {
      return;
    }
  }
}

void WordScanner::skip_line() { move_to(text_.find('\n', at_)); }

void WordScanner::skip_word() {
  while (!is_at_end()) {
    const char c = peek();
    const bool is_substitution = (c == '<' || c == '>') && peek(1) == '(';
    // Patterns of bash: !(a|b).
    const bool is_pattern = c == '(' && at_ > 0 && is_one_of("?*+@!", text_[at_ - 1]);
    if (is_substitution) {
      skip_substitution();
    } else if (is_pattern) {
      skip_group();
    } else if (is_one_of(kWordEnds, c)) {
      return;
    } else {
      skip_piece();
    }
  }
}

void WordScanner::skip_piece() {
  switch (peek()) {
    case '\\':
      return move_to(at_ + 2);
    case '\'':
      return skip_single_quotes();
    case '"':
      return skip_double_quotes();
    case '`':
      return skip_backquotes();
    case '$':
      return skip_dollar(false);
    case '\r':
      if (peek(1) != '\n') break;
      throw source_.error("data.syntax", at_,
                          "the line ends with a carriage return (CRLF), which the shell reads as part "
                          "of the line; save the text with Unix line endings (LF)");
    default:
      break;
  }
  ++at_;
}

void WordScanner::enter() {
  check_interrupt();
  if (defaults_.size() > kMostParts) {
    throw source_.error("data.limit", at_, "there are more than " + std::to_string(kMostParts) + " words");
  }
  if (++depth_ <= kDeepest) return;
  throw source_.error("data.limit", at_, "nested deeper than " + std::to_string(kDeepest) + " levels");
}

/// $(...), <(...) and >(...)
void WordScanner::skip_substitution() {
  enter();
  at_ = skip_commands(source_, at_ + 2, depth_);
  --depth_;
}

void WordScanner::skip_group() {
  enter();
  const std::size_t begin = at_;
  std::size_t open = 0;
  do {
    const char c = peek();
    const bool begins_word = at_ > begin && is_one_of(kWordEnds, text_[at_ - 1]);
    if (is_at_end()) fail_unclosed(begin, "bracket");
    if (c == '#' && begins_word) {
      skip_line();
    } else if (c == '(' || c == ')') {
      open = c == '(' ? open + 1 : open - 1;
      ++at_;
    } else {
      skip_piece();
    }
  } while (open > 0);
  --depth_;
}

void WordScanner::skip_arithmetic() {
  const std::size_t begin = at_;
  skip_group();
  for (const std::string_view name : names_set_by_arithmetic(text_.substr(begin, at_ - begin))) {
    defaults_.push_back({.name = name, .is_arithmetic = true});
  }
}

void WordScanner::skip_single_quotes() {
  const std::size_t end = text_.find('\'', at_ + 1);
  if (end == std::string_view::npos) fail_unclosed(at_, "quote");
  at_ = end + 1;
}

/// $'...' of bash, where \' is a quote.
void WordScanner::skip_dollar_quotes() {
  const std::size_t begin = at_;
  for (at_ += 2; peek() != '\''; at_ += peek() == '\\' ? 2 : 1) {
    if (is_at_end()) fail_unclosed(begin, "quote");
  }
  ++at_;
}

void WordScanner::skip_double_quotes() {
  const std::size_t begin = at_++;
  while (peek() != '"') {
    if (is_at_end()) fail_unclosed(begin, "quote");
    if (peek() == '`') {
      skip_backquotes();
    } else if (peek() == '$') {
      skip_dollar(true);
    } else {
      at_ += peek() == '\\' ? 2 : 1;
    }
  }
  ++at_;
}

void WordScanner::skip_backquotes() {
  const std::size_t begin = at_++;
  for (; peek() != '`'; at_ += peek() == '\\' ? 2 : 1) {
    if (is_at_end()) fail_unclosed(begin, "backquote");
  }
  ++at_;
}

void WordScanner::skip_dollar(bool is_in_quotes) {
  if (peek(1) == '(' && peek(2) == '(') {
    ++at_;
    skip_arithmetic();
  } else if (peek(1) == '(') {
    skip_substitution();
  } else if (peek(1) == '{') {
    skip_braces(is_in_quotes);
  } else if (peek(1) == '\'' && !is_in_quotes) {
    skip_dollar_quotes();
  } else {
    // "$$" and "$#" are whole: their second character begins nothing.
    at_ += peek(1) == '$' || peek(1) == '#' ? 2 : 1;
  }
}

void WordScanner::skip_braces(bool is_in_quotes) {
  enter();
  const std::size_t begin = at_;
  at_ += 2;
  const std::size_t length = name_length(text_.substr(at_));
  const auto name = text_.substr(at_, length);
  at_ += length;
  const bool has_colon = peek() == ':';
  if (length > 0 && peek(has_colon ? 1 : 0) == '=') {
    defaults_.push_back({.name = name, .is_for_empty = has_colon});
  }
  // In double quotes, a single quote is a quote only in patterns: "${NAME#'}'}".
  const bool has_quotes = !is_in_quotes || (length > 0 && is_one_of("#%/", peek()));
  if (length == 0 && is_one_of("#$", peek())) ++at_;
  while (peek() != '}') {
    if (is_at_end()) fail_unclosed(begin, "bracket");
    if (peek() == '\'' && !has_quotes) {
      ++at_;
    } else if (peek() == '$') {
      skip_dollar(is_in_quotes);
    } else {
      skip_piece();
    }
  }
  ++at_;
  --depth_;
}

void WordScanner::fail_unclosed(std::size_t begin, const std::string& what) const {
  throw source_.error("data.syntax", begin, "this " + what + " is not closed; add the closing character");
}

namespace {

/// Removes the quotes of one word.
class Unquoting {
 public:
  Unquoting(std::string_view word, bool is_argument) : rest_(word), is_argument_(is_argument) {}

  std::optional<std::string> run() && {
    bool may_be_home = true;  // "~" at the front and behind ":" is a home directory
    while (!rest_.empty()) {
      const char c = take();
      const bool is_fixed = c == '\'' ? take_single_quotes() : c == '"' ? take_double_quotes() : take_plain(c);
      if (!is_fixed || (c == '~' && may_be_home)) return std::nullopt;
      may_be_home = c == ':' || c == '=';
    }
    return std::move(value_);
  }

 private:
  char take() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }
  [[nodiscard]] char next() const { return rest_.empty() ? '\0' : rest_.front(); }

  bool take_plain(char c) {
    if (c == '`' || (c == '$' && begins_expansion(next(), false))) return false;
    if (is_argument_ && is_one_of("*?[{", c)) return false;
    if (c != '\\' || rest_.empty()) {
      value_ += c;
    } else if (const char escaped = take(); escaped != '\n') {
      value_ += escaped;
    }
    return true;
  }

  bool take_single_quotes() {
    const std::size_t end = rest_.find('\'');
    if (end == std::string_view::npos) return false;
    value_ += rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    return true;
  }

  bool take_double_quotes() {
    while (next() != '"') {
      if (rest_.empty()) return false;
      const char c = take();
      if (c == '`' || (c == '$' && begins_expansion(next(), true))) return false;
      if (c != '\\' || !is_one_of("$`\"\\\n", next())) {
        value_ += c;
      } else if (const char escaped = take(); escaped != '\n') {
        value_ += escaped;
      }
    }
    take();
    return true;
  }

  std::string_view rest_;
  bool is_argument_;
  std::string value_;
};

}  // namespace

std::optional<std::string> literal_value(std::string_view word, bool is_argument) {
  return Unquoting(word, is_argument).run();
}

std::string quoted(const std::string& value, std::string_view old_word) {
  const bool was_quoted = old_word.starts_with('"') || old_word.starts_with('\'');
  const bool is_plain = std::all_of(
      value.begin(), value.end(), [](char c) { return is_name_letter(c) || is_digit(c) || is_one_of("./:@%+,-", c); });
  if (is_plain && !was_quoted) return value;
  const bool fits_double_quotes = value.find_first_of("$`\"\\!") == std::string::npos && !old_word.starts_with('\'');
  const bool fits_single_quotes = !value.contains('\'');
  if (fits_single_quotes && !fits_double_quotes) return '\'' + value + '\'';
  // systemd reads 'a'\''b' otherwise than shells do. "!" is a command only where a person types.
  std::string written = "\"";
  for (const char c : value) {
    if (is_one_of("$`\"\\", c)) written += '\\';
    written += c;
  }
  return written += '"';
}

}  // namespace opshost::data::assignments
