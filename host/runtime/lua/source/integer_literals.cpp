#include "host/runtime/lua/source/integer_literals.hpp"

#include <charconv>
#include <optional>
#include <string>

#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::lua {

namespace {

/// nullopt: it is small, has more than 64 bits, or has a point, an exponent or a suffix.
std::optional<std::uint64_t> long_literal(std::string_view text) {
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  if (is_hex) text.remove_prefix(2);
  std::uint64_t value = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), value, is_hex ? 16 : 10);
  if (failure != std::errc() || end != text.data() + text.size() || value < kSmallestInt64) return std::nullopt;
  return value;
}

/// True if the text has as many hexadecimal digits in a row as the shortest such literal. Saves lexing most files.
bool may_have_long_literal(std::string_view text) {
  constexpr int kFewestDigits = 12;
  int count = 0;
  for (const char letter : text) {
    const bool is_digit =
        (letter >= '0' && letter <= '9') || (letter >= 'a' && letter <= 'f') || (letter >= 'A' && letter <= 'F');
    count = is_digit ? count + 1 : 0;
    if (count == kFewestDigits) return true;
  }
  return false;
}

/// Empty: it has no such literal. A method of strings is available in every environment, and no local can hide it;
/// stdlib/internal/integers.lua defines it.
std::string with_exact_literals(std::string_view text) {
  std::string result;
  std::size_t copied = 0;
  SourceLexer lexer(text);
  for (Token token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;) {
    const auto value = token.kind == Token::Kind::number ? long_literal(token.text) : std::nullopt;
    const Token next = lexer.next();
    if (value) {
      result.append(text.substr(copied, token.offset - copied));
      // A parenthesis after a number begins a statement, but after a call it would continue the expression.
      result += "(\"" + std::to_string(*value) + "\"):__int64()" + (next.is("(") ? ";" : "");
      copied = token.offset + token.text.size();
    }
    token = next;
  }
  return result.empty() ? result : result.append(text.substr(copied));
}

}  // namespace

int load_with_exact_literals(lua_State* state, std::string_view text, const char* chunk_name, const char* mode) {
  const int status = luaL_loadbufferx(state, text.data(), text.size(), chunk_name, mode);
  if (status != 0 || !may_have_long_literal(text)) return status;
  const auto exact = with_exact_literals(text);
  if (exact.empty()) return status;
  lua_pop(state, 1);
  return luaL_loadbufferx(state, exact.data(), exact.size(), chunk_name, mode);
}

}  // namespace opshost::lua
