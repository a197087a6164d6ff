#include "bindings/mysql/syntax/token_reader.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace opshost::mysql::syntax {

namespace {

/// Reserved in every MySQL and MariaDB. Taking one for a name would mean that the statement was misread.
constexpr std::array kNoNames = std::to_array<std::string_view>(
    {"ADD",    "ALTER",     "AND",     "AS",         "BY",      "CHANGE", "CHECK",    "COLLATE", "COLUMN", "CONSTRAINT",
     "CREATE", "DEFAULT",   "DROP",    "EXISTS",     "FOREIGN", "FROM",   "FULLTEXT", "GROUP",   "IF",     "IN",
     "INDEX",  "INTO",      "IS",      "KEY",        "KEYS",    "LIKE",   "NOT",      "NULL",    "ON",     "OR",
     "ORDER",  "PARTITION", "PRIMARY", "REFERENCES", "RENAME",  "SELECT", "SET",      "SPATIAL", "TABLE",  "TO",
     "UNIQUE", "UPDATE",    "USE",     "USING",      "VALUES",  "WHERE",  "WITH"});

/// What a backslash and this character stand for in a string. \% and \_ keep their backslash.
std::string unescaped(char c) {
  switch (c) {
    case '0':
      return std::string(1, '\0');
    case 'b':
      return "\b";
    case 'n':
      return "\n";
    case 'r':
      return "\r";
    case 't':
      return "\t";
    case 'Z':
      return "\x1A";
    case '%':
    case '_':
      return std::string("\\") + c;
    default:
      return std::string(1, c);
  }
}

}  // namespace

TokenReader::TokenReader(std::string_view text, std::size_t line, Backslash backslash)
    : text_(text), line_(line), backslash_(backslash) {
  Lexer lexer(text, ExecutableComments::are_code, backslash);
  for (Token token = lexer.next(); token.kind != TokenKind::end; token = lexer.next()) tokens_.push_back(token);
  // With another delimiter a statement may have the usual one, too.
  while (!tokens_.empty() && tokens_.back().text == ";") tokens_.pop_back();
}

bool TokenReader::at_kind(TokenKind kind, std::size_t ahead) const {
  return position_ + ahead < tokens_.size() && tokens_[position_ + ahead].kind == kind;
}

bool TokenReader::at_symbol(char symbol, std::size_t ahead) const {
  return at_kind(TokenKind::symbol, ahead) && tokens_[position_ + ahead].text.front() == symbol;
}

bool TokenReader::at(std::initializer_list<std::string_view> words) const {
  std::size_t ahead = 0;
  return std::ranges::all_of(words, [&](std::string_view word) {
    const bool fits = at_kind(TokenKind::word, ahead) && upper(tokens_[position_ + ahead].text) == word;
    ++ahead;
    return fits;
  });
}

bool TokenReader::at_any(std::initializer_list<std::string_view> words) const {
  return std::ranges::any_of(words, [this](std::string_view word) { return at({word}); });
}

bool TokenReader::take(std::initializer_list<std::string_view> words) {
  if (!at(words)) return false;
  position_ += words.size();
  return true;
}

bool TokenReader::take_any(std::initializer_list<std::string_view> words) {
  if (!at_any(words)) return false;
  ++position_;
  return true;
}

bool TokenReader::take_symbol(char symbol) {
  if (!at_symbol(symbol)) return false;
  ++position_;
  return true;
}

void TokenReader::expect(std::initializer_list<std::string_view> words) {
  if (!take(words)) fail();
}

void TokenReader::expect_symbol(char symbol) {
  if (!take_symbol(symbol)) fail();
}

void TokenReader::expect_end() const {
  if (!at_end()) fail();
}

const Token& TokenReader::next() const {
  if (at_end()) fail();
  return tokens_[position_];
}

std::string TokenReader::line_of_next() const {
  return std::to_string(line_ - 1 + line_of(text_, at_end() ? text_.size() : tokens_[position_].offset));
}

void TokenReader::fail() const {
  constexpr std::size_t kLongest = 40;
  if (at_end()) throw Unreadable{"it ends too early (line " + line_of_next() + ")"};
  std::string text(tokens_[position_].text);
  if (text.size() > kLongest) text = text.substr(0, kLongest) + "...";
  throw Unreadable{"`" + text + "` is not understood here (line " + line_of_next() + ")"};
}

std::string TokenReader::plain(std::string_view quoted) const {
  const char quote = quoted.front();
  const bool escapes = quote != '`' && backslash_ != Backslash::is_text;
  std::string text;
  for (std::size_t i = 1; i + 1 < quoted.size(); ++i) {
    if (quoted[i] == '\\' && escapes) {
      text += unescaped(quoted[++i]);
    } else {
      text += quoted[i];
      if (quoted[i] == quote) ++i;  // it is there twice
    }
  }
  return text;
}

std::string TokenReader::name() {
  const Token& token = next();
  if (token.kind == TokenKind::quoted) {
    ++position_;
    return plain(token.text);
  }
  if (token.kind != TokenKind::word || std::ranges::contains(kNoNames, upper(token.text))) fail();
  ++position_;
  return std::string(token.text);
}

ObjectName TokenReader::object_name() {
  std::string first = name();
  if (!take_symbol('.')) return {.database = std::nullopt, .name = std::move(first)};
  // After a point any word is a name.
  if (at_kind(TokenKind::word)) return {.database = std::move(first), .name = std::string(tokens_[position_++].text)};
  return {.database = std::move(first), .name = name()};
}

std::string TokenReader::word() {
  if (!at_kind(TokenKind::word)) fail();
  return upper(tokens_[position_++].text);
}

std::string TokenReader::string() {
  if (!at_kind(TokenKind::string)) fail();
  std::string text;
  while (at_kind(TokenKind::string)) text += plain(tokens_[position_++].text);
  return text;
}

std::int64_t TokenReader::integer() {
  const Token& token = next();
  std::int64_t number = 0;
  const char* end = token.text.data() + token.text.size();
  const auto [stop, problem] = std::from_chars(token.text.data(), end, number);
  if (token.kind != TokenKind::number || problem != std::errc() || stop != end) fail();
  ++position_;
  return number;
}

void TokenReader::skip() {
  if (at_symbol('(')) {
    parenthesis();
  } else if (at_symbol(')') || at_symbol(';') || at_end()) {
    fail();
  } else {
    ++position_;
  }
}

void TokenReader::step() {
  if (at_end()) fail();
  ++position_;
}

std::string TokenReader::parenthesis() {
  if (!at_symbol('(')) fail();
  const std::size_t begin = tokens_[position_].offset + 1;
  std::size_t depth = 0;
  do {
    if (at_end()) fail();
    if (at_symbol('(')) ++depth;
    if (at_symbol(')')) --depth;
    ++position_;
  } while (depth > 0);
  return std::string(text_.substr(begin, tokens_[position_ - 1].offset - begin));
}

}  // namespace opshost::mysql::syntax
