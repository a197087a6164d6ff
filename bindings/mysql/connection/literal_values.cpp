#include "bindings/mysql/connection/literal_values.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_text.hpp"

namespace opshost::mysql {

namespace {

/// The first words of these statements. SET GLOBAL could bind, but without the privilege MySQL 8 prepares nothing and
/// reports no error.
constexpr std::array<std::string_view, 13> kWithoutBinding{
    "CHANGE ",          "CREATE USER ",   "CREATE OR REPLACE USER ",  "ALTER USER ",     "GRANT ",      "SET PASSWORD ",
    "START SLAVE ",     "START REPLICA ", "START GROUP_REPLICATION ", "CLONE INSTANCE ", "SET GLOBAL ", "SET PERSIST ",
    "SET PERSIST_ONLY "};

std::string literal_of(MYSQL& connection, const Value& value) {
  if (value.is_null()) return "NULL";
  if (const auto* flag = value.get_if<bool>()) return *flag ? "1" : "0";
  const auto* text = value.get_if<std::string>();
  if (text == nullptr) return json_text(value);
  std::string escaped(text->size() * 2 + 1, '\0');
  escaped.resize(mysql_real_escape_string(&connection, escaped.data(), text->data(), text->size()));
  return "'" + escaped + "'";
}

}  // namespace

std::optional<std::string> with_literal_values(MYSQL& connection, const std::string& statement, const ValueList& values,
                                               syntax::Backslash backslash) {
  constexpr std::size_t kEnoughToRecognise = 32;
  std::string beginning;
  std::vector<std::size_t> marks;
  try {
    syntax::Lexer lexer(statement, syntax::ExecutableComments::are_code, backslash);
    for (auto token = lexer.next(); token.kind != syntax::TokenKind::end; token = lexer.next()) {
      if (beginning.size() < kEnoughToRecognise) beginning += syntax::upper(token.text) + " ";
      if (token.kind == syntax::TokenKind::symbol && token.text == "?") marks.push_back(token.offset);
    }
  } catch (const syntax::SqlFault&) {
    return std::nullopt;  // the server reports the fault when it prepares the statement
  }
  if (std::ranges::none_of(kWithoutBinding, [&](std::string_view words) { return beginning.starts_with(words); }))
    return std::nullopt;
  if (marks.size() != values.size()) {
    throw Error("usage.argument", "the statement has " + std::to_string(marks.size()) + " ? and " +
                                      std::to_string(values.size()) + " values; give one value for each ?");
  }
  std::string text;
  std::size_t copied = 0;
  for (std::size_t i = 0; i < marks.size(); ++i) {
    text.append(statement, copied, marks[i] - copied).append(literal_of(connection, values[i]));
    copied = marks[i] + 1;
  }
  return text.append(statement, copied);
}

}  // namespace opshost::mysql
