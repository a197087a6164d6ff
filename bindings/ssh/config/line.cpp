#include "bindings/ssh/config/line.hpp"

#include <algorithm>

#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

constexpr std::string_view kBlanks = " \t\r\f";

void skip(std::string_view& text, std::string_view letters) {
  text.remove_prefix(std::min(text.find_first_not_of(letters), text.size()));
}

/// Reads a word from the front of `text` and removes it. False: a closing quote is missing.
bool take_word(std::string_view& text, std::string& word) {
  char quote = '\0';
  while (!text.empty()) {
    const char letter = text.front();
    const char next = text.size() > 1 ? text[1] : '\0';
    const bool escapes =
        letter == '\\' && (next == '\'' || next == '"' || next == '\\' || (quote == '\0' && next == ' '));
    if (escapes) {
      word += next;
      text.remove_prefix(2);
      continue;
    }
    if (quote == '\0' && (letter == ' ' || letter == '\t')) return true;
    text.remove_prefix(1);
    if (quote == '\0' && (letter == '"' || letter == '\'')) {
      quote = letter;
    } else if (quote != '\0' && letter == quote) {
      quote = '\0';
    } else {
      word += letter;
    }
  }
  return quote == '\0';
}

}  // namespace

ConfigLine read_config_line(std::string_view line) {
  ConfigLine read;
  line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
  skip(line, kBlanks);
  if (line.empty() || line.front() == '#') return read;
  const bool quoted = line.front() == '"';
  if (quoted) line.remove_prefix(1);
  const std::size_t end = std::min(line.find_first_of(quoted ? "\"" : " \t\r=\""), line.size());
  read.keyword = lower_case(line.substr(0, end));
  line.remove_prefix(std::min(end + (quoted ? 1 : 0), line.size()));
  skip(line, kBlanks);
  if (line.starts_with('=')) line.remove_prefix(1);
  skip(line, kBlanks);
  read.rest = std::string(line);
  for (skip(line, " \t"); !line.empty() && line.front() != '#'; skip(line, " \t")) {
    if (!take_word(line, read.words.emplace_back())) read.open_quote = true;
  }
  return read;
}

}  // namespace opshost::ssh
