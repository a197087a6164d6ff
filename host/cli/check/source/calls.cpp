#include "host/cli/check/source/calls.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::lua {

namespace {

bool is_listed(std::string_view method) {
  constexpr std::array<std::string_view, 11> kMethods{"require", "guard",  "step",  "group",  "call",   "cleanup",
                                                      "confirm", "choose", "input", "manual", "rolling"};
  return std::find(kMethods.begin(), kMethods.end(), method) != kMethods.end();
}

std::size_t line_of(std::string_view source, std::size_t offset) {
  const auto end = source.begin() + static_cast<std::ptrdiff_t>(std::min(offset, source.size()));
  return 1 + static_cast<std::size_t>(std::count(source.begin(), end, '\n'));
}

using SourceTokens = std::span<const Token>;

/// For a part of a name that is more than a variable and its fields.
constexpr std::string_view kComputed = "<...>";

/// Splits at a symbol outside of brackets, up to the first closing bracket without its opening one.
std::vector<SourceTokens> split_tokens(SourceTokens tokens, std::string_view between) {
  std::vector<SourceTokens> parts;
  std::size_t begin = 0;
  std::size_t at = 0;
  for (int depth = 0; at < tokens.size(); ++at) {
    const Token& token = tokens[at];
    if (token.is("(") || token.is("{") || token.is("[")) ++depth;
    if (token.is(")") || token.is("}") || token.is("]")) --depth;
    if (depth < 0) break;
    if (depth > 0 || !token.is(between)) continue;
    parts.push_back(tokens.subspan(begin, at - begin));
    begin = at + 1;
  }
  parts.push_back(tokens.subspan(begin, at - begin));
  return parts;
}

std::string variable_part(SourceTokens expression) {
  std::string path;
  for (const Token& token : expression) {
    if (token.kind != Token::Kind::name && !token.is(".")) return std::string(kComputed);
    path += token.text;
  }
  return "<" + path + ">";
}

/// The number of tokens in `("stop %s"):format(`.
constexpr std::size_t kBeforeFormatted = 6;

bool is_formatted(SourceTokens part) {
  return part.size() > kBeforeFormatted && part[0].is("(") && part[1].kind == Token::Kind::string && part[2].is(")") &&
         part[3].is(":") && part[4].text == "format" && part[kBeforeFormatted - 1].is("(");
}

std::string formatted_pattern(SourceTokens part) {
  const auto arguments = split_tokens(part.subspan(kBeforeFormatted), ",");
  std::string pattern;
  std::size_t used = 0;
  for (std::string_view rest = part[1].text; !rest.empty();) {
    const auto mark = rest.find('%');
    pattern += rest.substr(0, mark);
    const auto letter = mark == std::string_view::npos ? mark : rest.find_first_not_of("0123456789.-+ #", mark + 1);
    if (letter == std::string_view::npos) break;
    if (rest[letter] == '%') {
      pattern += '%';
    } else {
      pattern += used < arguments.size() ? variable_part(arguments[used++]) : std::string(kComputed);
    }
    rest.remove_prefix(letter + 1);
  }
  return pattern;
}

/// Sets `name` and `pattern` from the expression of a name. False: it has no literal text.
bool read_name(SourceTokens expression, NamedCall& call) {
  // `a and "x" or "y" .. b` has no part that each name has.
  if (split_tokens(expression, "or").size() > 1) return false;
  bool has_text = false;
  for (const auto part : split_tokens(expression, "..")) {
    const bool is_text = part.size() == 1 && part.front().kind == Token::Kind::string;
    const bool has_format = is_formatted(part);
    if (call.pattern.empty() && (is_text || has_format)) call.name = part[is_text ? 0 : 1].text;
    has_text = has_text || is_text || has_format;
    call.pattern += is_text      ? std::string(part.front().text)
                    : has_format ? formatted_pattern(part)
                                 : variable_part(part);
  }
  if (expression.size() == 1) call.pattern.clear();
  return has_text;
}

}  // namespace

std::vector<NamedCall> named_calls(std::string_view source) {
  std::vector<Token> all;
  SourceLexer lexer(source);
  for (Token token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
       token = lexer.next()) {
    all.push_back(token);
  }
  std::vector<NamedCall> calls;
  const SourceTokens tokens(all);
  // `:` name, then a string or the arguments in brackets
  for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (!tokens[i].is(":") || !is_listed(tokens[i + 1].text)) continue;
    const auto name =
        tokens[i + 2].is("(") ? split_tokens(tokens.subspan(i + 3), ",").front() : tokens.subspan(i + 2, 1);
    NamedCall call{.method = std::string(tokens[i + 1].text), .name = {}, .line = 0};
    if (!read_name(name, call)) continue;
    call.line = line_of(source, name.front().offset);
    calls.push_back(std::move(call));
  }
  return calls;
}

}  // namespace opshost::lua
