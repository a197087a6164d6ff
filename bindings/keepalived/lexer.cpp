#include "bindings/keepalived/lexer.hpp"

#include <algorithm>

namespace opshost::keepalived {

namespace {

constexpr std::string_view kSpaces = " \t\f\n\r\v";

bool is_space(char c) { return kSpaces.contains(c); }

/// -1: no hexadecimal digit.
int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

/// Appends the character that the escape at `at` (behind its backslash) means, and returns where the text goes on.
std::size_t append_escaped(std::string& word, std::string_view text, std::size_t at) {
  constexpr std::string_view kNames = "abEfnrtv";
  constexpr std::string_view kValues = "\a\b\x1b\f\n\r\t\v";
  constexpr std::size_t kHexDigits = 2;
  constexpr std::size_t kOctalDigits = 3;
  const auto digits = [&](std::size_t from, std::size_t most, int base) {
    int value = 0;
    std::size_t end = from;
    for (; end < text.size() && end < from + most; ++end) {
      const int digit = hex_digit(text[end]);
      if (digit < 0 || digit >= base) break;
      value = value * base + digit;
    }
    word += static_cast<char>(value);
    return end;
  };
  const char c = text[at];
  if (c == 'x' && at + 1 < text.size() && hex_digit(text[at + 1]) >= 0) return digits(at + 1, kHexDigits, 16);
  if (c >= '0' && c <= '7') return digits(at, kOctalDigits, 8);
  const std::size_t name = kNames.find(c);
  word += name == std::string_view::npos ? c : kValues[name];
  return at + 1;
}

}  // namespace

Line scan_line(std::string_view text, std::size_t begin, std::size_t end) {
  while (end > begin && text[end - 1] == '\r') --end;
  while (begin < end && is_blank(text[begin])) ++begin;
  Line line{.begin = begin};
  std::size_t at = begin;
  for (; at < end; ++at) {
    const char c = text[at];
    if (c == '"') line.has_open_quote = !line.has_open_quote;
    if (c == '\\') {
      line.is_continued = text.find_first_not_of(" \t", at + 1) >= end;
      line.has_escaped_sign = !line.is_continued && !line.has_open_quote && begins_comment(text[at + 1]);
      if (line.is_continued || line.has_escaped_sign) break;
      ++at;
    } else if (!line.has_open_quote && begins_comment(c)) {
      break;
    }
  }
  at = std::min(at, end);
  line.last = line.is_continued ? end : at;
  if (!line.is_continued && at < end) {
    line.comment = at;
    line.is_comment_continued = text[end - 1] == '\\';
  }
  while (at > begin && is_blank(text[at - 1])) --at;
  line.end = at;
  if (!line.is_continued) line.last = at;
  return line;
}

Words plain_words(std::string_view text) {
  Words found;
  std::size_t at = 0;
  while ((at = text.find_first_not_of(kSpaces, at)) != std::string_view::npos) {
    const bool is_quoted = text[at] == '"';
    const std::size_t begin = at;
    if (is_quoted) {
      at = text.find('"', begin + 1);
      if (at == std::string_view::npos) {
        found.has_open_quote = true;
        break;
      }
      found.words.push_back(
          {.text = std::string(text.substr(begin + 1, at - begin - 1)), .begin = begin, .end = at + 1});
      ++at;
    } else {
      at = std::min(text.find_first_of(" \t\f\n\r\v\"", begin), text.size());
      found.words.push_back({.text = std::string(text.substr(begin, at - begin)), .begin = begin, .end = at});
    }
  }
  return found;
}

Words command_words(std::string_view text) {
  Words found;
  std::size_t at = 0;
  while ((at = text.find_first_not_of(kSpaces, at)) != std::string_view::npos) {
    Word word{.begin = at};
    char quote = 0;
    while (at < text.size() && (quote != 0 || !is_space(text[at]))) {
      const char c = text[at];
      if (c == '\\' && at + 1 < text.size()) {
        at = append_escaped(word.text, text, at + 1);
        continue;
      }
      const bool is_quote = quote != 0 ? c == quote : c == '"' || c == '\'';
      if (is_quote) {
        quote = quote != 0 ? '\0' : c;
      } else {
        word.text += c;
      }
      ++at;
    }
    found.has_open_quote = quote != 0;
    word.end = at;
    found.words.push_back(std::move(word));
  }
  return found;
}

std::size_t find_brace(std::string_view text) {
  std::size_t at = 0;
  while ((at = text.find_first_of("{}\"", at)) != std::string_view::npos) {
    if (text[at] != '"') return at;
    at = text.find('"', at + 1);
    if (at == std::string_view::npos) return kNowhere;
    ++at;
  }
  return kNowhere;
}

}  // namespace opshost::keepalived
