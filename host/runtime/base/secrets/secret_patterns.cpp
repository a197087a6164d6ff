#include "host/runtime/base/secrets/secret_patterns.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "host/runtime/base/secrets/enclosing_quotes.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"
#include "host/runtime/base/secrets/word_starts.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

constexpr std::size_t kLongestName = 128;
/// Maximum length of blanks and comments between two words of SQL, and of the text before "=" in SET PASSWORD. The
/// limit on each forward search keeps the total time linear.
constexpr std::size_t kLongestGap = 256;

bool is_name(char c) {
  const char l = lower_case(c);
  return (l >= 'a' && l <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
}

bool is_blank(char c) { return c == ' ' || c == '\t'; }

std::size_t skip_blanks(std::string_view text, std::size_t at) {
  while (at < text.size() && is_blank(text[at])) ++at;
  return at;
}

bool word_at(std::string_view text, std::size_t at, std::string_view word) {
  if (text.size() - std::min(at, text.size()) < word.size()) return false;
  for (std::size_t i = 0; i < word.size(); ++i) {
    if (lower_case(text[at + i]) != word[i]) return false;
  }
  return true;
}

/// The content of a quoted text that begins at `at`; its quotes may be escaped by backslashes. Without a closing quote
/// it ends with the text.
std::optional<TextRange> quoted_at(std::string_view text, std::size_t at) {
  std::size_t quote = at;
  while (quote < text.size() && text[quote] == '\\') ++quote;
  if (quote >= text.size() || (text[quote] != '"' && text[quote] != '\'')) return std::nullopt;
  const std::size_t escapes = quote - at;
  std::size_t end = quote + 1;
  for (; end < text.size(); ++end) {
    if (text[end] != text[quote]) continue;
    std::size_t backslashes = 0;
    while (backslashes < end - quote - 1 && text[end - 1 - backslashes] == '\\') ++backslashes;
    if (backslashes > escapes) continue;
    // SQL escapes a quote by doubling it.
    const std::size_t next = end + 1 + escapes;
    if (text[quote] == '\'' && next < text.size() && text[next] == '\'' && escapes == 0) {
      end = next;
      continue;
    }
    return TextRange{quote + 1, end - std::min(backslashes, escapes)};
  }
  return TextRange{quote + 1, text.size()};
}

/// The name that ends before `end`.
std::string_view name_before(std::string_view text, std::size_t end) {
  std::size_t begin = end;
  while (begin > 0 && end - begin < kLongestName && is_name(text[begin - 1])) --begin;
  return text.substr(begin, end - begin);
}

/// Skips blanks, line breaks (also escaped ones) and SQL comments.
std::size_t skip_gap(std::string_view text, std::size_t at) {
  const std::string_view near = text.substr(0, std::min(text.size(), at + kLongestGap));
  while (at < near.size()) {
    const auto rest = near.substr(at);
    if (is_blank(rest.front()) || rest.front() == '\n' || rest.front() == '\r') {
      ++at;
    } else if (rest.starts_with("\\n") || rest.starts_with("\\r") || rest.starts_with("\\t")) {
      at += 2;
    } else if (rest.starts_with("/*")) {
      const std::size_t end = rest.find("*/", 2);
      if (end == std::string_view::npos) return at;
      at += end + 2;
    } else if (rest.starts_with("--") || rest.front() == '#') {
      const std::size_t end = rest.find('\n');
      if (end == std::string_view::npos) return at;
      at += end + 1;
    } else {
      return at;
    }
  }
  return at;
}

/// True if the whole word is at `at`.
bool whole_word_at(std::string_view text, std::size_t at, std::string_view word) {
  return word_at(text, at, word) && (at + word.size() >= text.size() || !is_name(text[at + word.size()]));
}

/// Finder::look_at can find something only where one of these begins.
constexpr WordStarts kMarks(std::to_array<std::string_view>({"=", ":", "(", "identified", "set"}));

class Finder {
 public:
  Finder(std::string_view text, TextKind kind) : text_(text), kind_(kind), quotes_(text) {}

  std::vector<TextRange> run() {
    for (std::size_t i = 0; i < text_.size(); ++i) {
      if (kind_ == TextKind::lua) {
        follow_string(i);
      } else if (i = kMarks.next(text_, i); i == text_.size()) {
        break;
      }
      const std::size_t known = found_.size();
      look_at(i);
      // Skip the blanked range. Its opening quote still counts, or the closing one would seem to begin a string.
      while (found_.size() > known && i + 1 < found_.back().end) {
        ++i;
        if (kind_ == TextKind::lua) follow_string(i);
      }
    }
    return std::move(found_);
  }

 private:
  /// Tracks whether position `i` is inside a Lua string.
  void follow_string(std::size_t i) {
    const char c = text_[i];
    if (string_end_ == 0) {
      const bool is_long = c == '[' && i + 1 < text_.size() && text_[i + 1] == '[';
      if (c == '"' || c == '\'' || is_long) string_end_ = is_long ? ']' : c;
    } else if (escaped_) {
      escaped_ = false;
    } else if (c == '\\' && string_end_ != ']') {
      escaped_ = true;
    } else if (c == string_end_) {
      string_end_ = 0;
    }
  }

  /// Each character or word that is tested here must be in kMarks.
  void look_at(std::size_t i) {
    const char c = text_[i];
    if (c == '=') {
      assignment(i);
    } else if (c == ':') {
      field(i);
      login(i);
    } else if (lower_case(c) == 'i' && word_at(text_, i, "identified")) {
      identified(i + 10);
    } else if (lower_case(c) == 's' && whole_word_at(text_, i, "set")) {
      set_password(i + 3);
    } else if (c == '(' && word_before(i, "password")) {
      add(quoted_value(skip_blanks(text_, i + 1)));
    }
  }

  void add(const std::optional<TextRange>& range) {
    if (!range || range->end <= range->begin) return;
    if (!is_secret_reference(text_.substr(range->begin, range->end - range->begin))) found_.push_back(*range);
  }

  [[nodiscard]] bool word_before(std::size_t end, std::string_view word) const {
    return end >= word.size() && word_at(text_, end - word.size(), word);
  }

  /// Stored texts keep their released form, here and in quoted_value.
  [[nodiscard]] bool is_masked(std::string_view name) const {
    return kind_ == TextKind::stored ? is_secret_name(name) : is_masked_name(name);
  }

  /// The content of the quotes that begin at `at`; empty if the quote there closes the text around the name.
  std::optional<TextRange> quoted_value(std::size_t at) {
    const auto quoted = quoted_at(text_, at);
    if (!quoted || kind_ == TextKind::stored) return quoted;
    return TextRange{quoted->begin, quotes_.end_of_value(at, *quoted)};
  }

  /// The end of a value without quotes. `at` never decreases, so a word with many assignments is searched only once.
  std::size_t next_separator(std::size_t at) {
    if (separator_ < at) separator_ = text_.find_first_of(std::string_view(" \t\r\n\"'`,;&|)}]\\\0", 16), at);
    return separator_;
  }

  /// NAME=value, NAME = "value", ["NAME"] = "value", NAME = 123456.
  void assignment(std::size_t equals) {
    std::size_t end = equals;
    while (end > 0 && is_blank(text_[end - 1])) --end;
    const bool has_blanks = end < equals;
    if (end > 0 && text_[end - 1] == ']') --end;
    while (end > 0 && (text_[end - 1] == '"' || text_[end - 1] == '\\')) --end;
    if (!is_masked(name_before(text_, end))) return;
    const std::size_t value = skip_blanks(text_, equals + 1);
    if (const auto quoted = quoted_value(value)) return add(quoted);
    // Without quotes, "password = x" may be an ordinary sentence, but NAME=x is an assignment. Its value ends at a
    // separator.
    const bool is_expression = kind_ == TextKind::lua && string_end_ == 0;
    if (has_blanks || value > equals + 1 || is_expression) return add(number_at(value));
    const std::size_t stop = next_separator(value);
    // A list of steps has a colon after each name: "line f password=: done".
    if (kind_ != TextKind::stored && stop == value + 1 && text_.substr(value).starts_with(": ")) return;
    // The padding of base64, as in "xyzPw==", is no value.
    if (kind_ != TextKind::stored && text_.substr(value, stop - value) == "=") return;
    add(TextRange{value, std::min(stop, text_.size())});
  }

  /// "NAME": "value", "NAME": 123456.
  void field(std::size_t colon) {
    std::size_t end = colon;
    if (end == 0 || text_[end - 1] != '"') return;
    --end;
    while (end > 0 && text_[end - 1] == '\\') --end;
    const auto name = name_before(text_, end);
    if (!is_masked(name)) return;
    const std::size_t value = skip_blanks(text_, colon + 1);
    if (const auto quoted = quoted_value(value)) return add(quoted);
    // "***" in place of a number is no JSON. Writers of JSON replace the numbers of only these names by a text.
    if (is_secret_name(name)) add(number_at(value));
  }

  /// scheme://name:value@host.
  void login(std::size_t colon) {
    if (!word_at(text_, colon, "://")) return;
    const std::size_t begin = colon + 3;
    const std::size_t end =
        std::min(text_.find_first_of(std::string_view("/?# \t\r\n\"'`\\<>\0", 14), begin), text_.size());
    const auto authority = text_.substr(begin, end - begin);
    const auto at = authority.rfind('@');
    const auto value = authority.find(':');
    if (at == std::string_view::npos || value == std::string_view::npos || value > at) return;
    add(TextRange{begin + value + 1, begin + at});
  }

  /// A number that no word follows: "password = 5 tries" is an ordinary sentence.
  [[nodiscard]] std::optional<TextRange> number_at(std::size_t at) const {
    constexpr std::size_t kFewestDigits = 6;
    std::size_t end = at;
    if (end < text_.size() && text_[end] == '-') ++end;
    while (end < text_.size() && ((text_[end] >= '0' && text_[end] <= '9') || text_[end] == '.')) ++end;
    if (end - at < kFewestDigits || (end < text_.size() && is_name(text_[end]))) return std::nullopt;
    return TextRange{at, end};
  }

  /// IDENTIFIED [WITH plugin] BY|AS|USING [PASSWORD] 'value'.
  void identified(std::size_t at) {
    at = skip_gap(text_, at);
    for (const std::string_view before : {"with", "via"}) {
      if (!whole_word_at(text_, at, before)) continue;
      at = skip_gap(text_, at + before.size());
      const std::size_t longest = std::min(text_.size(), at + kLongestName);
      while (at < longest && (is_name(text_[at]) || text_[at] == '\'' || text_[at] == '`' || text_[at] == '"')) ++at;
      at = skip_gap(text_, at);
    }
    for (const std::string_view word : {"by", "as", "using"}) {
      if (!whole_word_at(text_, at, word)) continue;
      at = skip_gap(text_, at + word.size());
      if (whole_word_at(text_, at, "password")) at = skip_gap(text_, at + 8);
      return add(quoted_value(at));
    }
  }

  /// SET PASSWORD FOR 'user'@'host' = 'value'.
  void set_password(std::size_t at) {
    at = skip_gap(text_, at);
    if (!whole_word_at(text_, at, "password")) return;
    const auto near = text_.substr(0, std::min(text_.size(), at + kLongestGap));
    const std::size_t equals = near.find_first_of("=;", at);
    if (equals == std::string_view::npos || near[equals] == ';') return;
    add(quoted_value(skip_gap(text_, equals + 1)));
  }

  std::string_view text_;
  TextKind kind_;
  EnclosingQuotes quotes_;
  char string_end_ = 0;  ///< 0: not in a string
  bool escaped_ = false;
  std::size_t separator_ = 0;  ///< the last result of next_separator
  std::vector<TextRange> found_;
};

}  // namespace

std::vector<TextRange> find_secret_values(std::string_view text, TextKind kind) { return Finder(text, kind).run(); }

bool is_secret_reference(std::string_view text) {
  if (text == "input") return true;
  for (const std::string_view kind : {"env:", "file:", "command:"}) {
    if (text.starts_with(kind) && text.size() > kind.size()) return true;
  }
  return false;
}

bool is_secret_field(std::string_view name, const Value& value) {
  if (!is_secret_name(name)) return false;
  if (const auto* text = value.get_if<std::string>()) {
    // Such as nopasswd: "yes".
    const bool is_switch = *text == "yes" || *text == "no" || *text == "true" || *text == "false";
    return !text->empty() && !is_secret_reference(*text) && !(is_switch && secrecy_of_name(name) == Secrecy::none);
  }
  return value.get_if<std::int64_t>() != nullptr || value.get_if<std::uint64_t>() != nullptr ||
         value.get_if<double>() != nullptr;
}

}  // namespace opshost
