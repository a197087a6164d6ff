#include "host/cli/repl/prompt_source.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

namespace {

template <std::size_t Count>
bool is_any_of(const Token& token, const std::array<std::string_view, Count>& words) {
  return std::any_of(words.begin(), words.end(), [&token](std::string_view word) { return token.is(word); });
}

bool opens_block(const Token& token) {
  // `for` and `while` are followed by a `do`.
  return is_any_of(token, std::array<std::string_view, 4>{"function", "if", "do", "repeat"});
}
bool closes_block(const Token& token) { return is_any_of(token, std::array<std::string_view, 2>{"end", "until"}); }
bool opens_bracket(const Token& token) { return is_any_of(token, std::array<std::string_view, 3>{"(", "{", "["}); }
bool closes_bracket(const Token& token) { return is_any_of(token, std::array<std::string_view, 3>{")", "}", "]"}); }

bool is_last(const Token& token) { return token.kind == Token::Kind::end || token.kind == Token::Kind::broken; }

std::size_t end_of(const Token& token) { return token.offset + token.source.size(); }

class Rewriter {
 public:
  explicit Rewriter(std::string_view typed) : typed_(typed), lexer_(typed) {}

  std::string text() {
    std::size_t depth = 0;
    for (Token token = lexer_.next(); !is_last(token);) {
      if (opens_block(token)) ++depth;
      if (closes_block(token) && depth > 0) --depth;
      const Token next = lexer_.next();
      if (token.is("local") && next.is(".")) {
        replace(token.offset, end_of(token), "require(\"local\")");
      } else if (token.is("local") && depth == 0 && (next.is("function") || next.kind == Token::Kind::name)) {
        replace(token.offset, typed_.find_first_not_of(" \t", end_of(token)), "");
        token = next.is("function") ? next : behind_names(next);
        continue;
      }
      token = next;
    }
    return text_.append(typed_.substr(copied_));
  }

 private:
  void replace(std::size_t begin, std::size_t end, std::string_view by) {
    text_.append(typed_.substr(copied_, begin - copied_)).append(by);
    copied_ = end;
  }

  /// Makes `local a, b` an assignment. Returns the token behind the names.
  Token behind_names(Token name) {
    Token next = lexer_.next();
    while (next.is(",")) {
      name = lexer_.next();
      next = lexer_.next();
    }
    if (!next.is("=") && name.kind == Token::Kind::name) replace(end_of(name), end_of(name), " = nil");
    return next;
  }

  std::string_view typed_;
  SourceLexer lexer_;
  std::string text_;
  std::size_t copied_ = 0;  ///< of typed_
};

/// The lines with an open block or bracket.
std::size_t count_lines(const std::vector<std::size_t>& open) {
  std::size_t count = 0;
  for (std::size_t i = 0; i < open.size(); ++i) count += i == 0 || open[i] != open[i - 1] ? 1 : 0;
  return count;
}

}  // namespace

std::string prompt_source(std::string_view typed) { return Rewriter(typed).text(); }

bool ends_in_quotes(std::string_view text) {
  SourceLexer lexer(text);
  Token token = lexer.next();
  while (!is_last(token)) token = lexer.next();
  const auto rest = text.substr(token.offset);
  return (rest.starts_with('"') || rest.starts_with('\'')) && !rest.ends_with('\\');
}

std::optional<std::size_t> indentation(std::string_view text) {
  constexpr std::size_t kBlanks = 2;
  const auto last_break = text.rfind('\n');
  const std::size_t last_line = last_break == std::string_view::npos ? 0 : last_break + 1;
  std::vector<std::size_t> open;  // the line of each, counted from the begin
  std::size_t line = 0;
  std::size_t counted = 0;
  SourceLexer lexer(text);
  Token token = lexer.next();
  for (; !is_last(token) && token.offset < last_line; token = lexer.next()) {
    line += static_cast<std::size_t>(std::count(text.begin() + static_cast<std::ptrdiff_t>(counted),
                                                text.begin() + static_cast<std::ptrdiff_t>(token.offset), '\n'));
    counted = token.offset;
    if (opens_block(token) || opens_bracket(token)) open.push_back(line);
    if ((closes_block(token) || closes_bracket(token)) && !open.empty()) open.pop_back();
    if (end_of(token) > last_line) return std::nullopt;
  }
  if (token.kind == Token::Kind::broken && token.offset < last_line) return std::nullopt;
  // What closes a block stands below the line that opened it.
  for (; (closes_block(token) || closes_bracket(token)) && !open.empty(); token = lexer.next()) open.pop_back();
  if (is_any_of(token, std::array<std::string_view, 2>{"else", "elseif"}) && !open.empty()) open.pop_back();
  return count_lines(open) * kBlanks;
}

std::vector<StyledText> painted_source(std::string_view text) {
  std::vector<StyledText> parts;
  const auto add = [&parts](std::string_view part, Style style) {
    if (!part.empty()) parts.push_back({.text = std::string(part), .style = style});
  };
  SourceLexer lexer(text);
  std::size_t painted = 0;
  while (painted < text.size()) {
    const Token token = lexer.next();
    // Between tokens are blanks and comments.
    const auto between = text.substr(painted, token.offset - painted);
    const std::size_t comment = std::min(between.find("--"), between.size());
    add(between.substr(0, comment), Style::plain);
    add(between.substr(comment), Style::faint);
    const auto rest = text.substr(token.offset);
    if (is_last(token)) {
      const bool is_open_text = rest.starts_with('"') || rest.starts_with('\'') || rest.starts_with('[');
      add(rest, is_open_text ? Style::warning : rest.starts_with("--") ? Style::faint : Style::plain);
      break;
    }
    Style style = Style::plain;
    if (token.kind == Token::Kind::string) style = Style::good;
    if (token.kind == Token::Kind::keyword) style = Style::strong;
    add(token.source, style);
    painted = end_of(token);
  }
  return parts;
}

}  // namespace opshost
