#include "bindings/mysql/connection/literal_values.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "bindings/mysql/placeholders.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::mysql {

namespace {

/// The first words of these statements. SET GLOBAL could bind, but without the privilege MySQL 8 prepares nothing and
/// reports no error.
constexpr auto kWithoutBinding = std::to_array<std::string_view>(
    {// Accounts and roles
     "CREATE USER ", "CREATE OR REPLACE USER ", "ALTER USER ", "RENAME USER ", "DROP USER ", "CREATE ROLE ",
     "CREATE OR REPLACE ROLE ", "DROP ROLE ", "GRANT ", "REVOKE ", "SET PASSWORD ", "SET ROLE ", "SET DEFAULT ROLE ",
     "SET SESSION AUTHORIZATION ",
     // Replication and settings
     "CHANGE ", "START SLAVE ", "START REPLICA ", "START GROUP_REPLICATION ", "CLONE INSTANCE ", "SET GLOBAL ",
     "SET PERSIST ", "SET PERSIST_ONLY ", "PURGE ",
     // Administration. MySQL 8.4 and MariaDB bind the id of KILL, but MySQL 9.7 does not.
     "KILL ", "SHOW ", "XA "});

struct Placeholder {
  std::size_t offset = 0;
  bool is_identifier = false;  ///< the database, table or routine of a GRANT or REVOKE, where a string is not allowed
};

/// Finds the kind of a statement and its placeholders.
class StatementScan {
 public:
  void add(const syntax::Token& token) {
    constexpr std::size_t kEnoughToRecognise = 40;
    const bool is_symbol = token.kind == syntax::TokenKind::symbol;
    if (is_symbol && token.text == "?") placeholders_.push_back({token.offset, in_object_});
    const bool is_grant = beginning_.starts_with("GRANT ") || beginning_.starts_with("REVOKE ");
    const bool has_settings = beginning_.starts_with("SET STATEMENT ");
    if (!is_grant && !has_settings && beginning_.size() >= kEnoughToRecognise) return;
    const std::string word = syntax::upper(token.text);
    if (is_grant && word == "ON") in_object_ = previous_ != "PROXY";
    if (word == "TO" || word == "FROM") in_object_ = false;
    if (beginning_.size() < kEnoughToRecognise) beginning_ += word + " ";
    // MariaDB: SET STATEMENT sql_log_bin = 0 FOR CREATE USER ...
    if (has_settings && word == "FOR") beginning_.clear();
    previous_ = word;
  }

  [[nodiscard]] bool needs_literals() const {
    return std::ranges::any_of(kWithoutBinding, [&](std::string_view words) { return beginning_.starts_with(words); });
  }
  [[nodiscard]] const std::vector<Placeholder>& placeholders() const { return placeholders_; }

 private:
  std::string beginning_;
  std::string previous_;
  bool in_object_ = false;
  std::vector<Placeholder> placeholders_;
};

std::string identifier_of(MYSQL& connection, const Value& value, std::size_t number) {
  const auto* name = value.get_if<std::string>();
  // In other character sets, a backtick can be the second byte of a character.
  const bool allows_utf8 = std::string_view(mysql_character_set_name(&connection)).starts_with("utf8");
  const auto is_ascii = [](char byte) { return static_cast<unsigned char>(byte) < 0x80U; };
  if (name == nullptr || name->empty() || name->contains('\0') ||
      !(allows_utf8 ? is_utf8(*name) : std::ranges::all_of(*name, is_ascii))) {
    throw Error("usage.argument", "value " + std::to_string(number) +
                                      " is not the name of a database, table or routine; " + "give a string in " +
                                      (allows_utf8 ? "UTF-8" : "ASCII"));
  }
  std::string quoted = "`";
  for (const char byte : *name) quoted.append(byte == '`' ? 2 : 1, byte);
  return quoted + "`";
}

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
  StatementScan scan;
  try {
    syntax::Lexer lexer(statement, syntax::ExecutableComments::are_code, backslash);
    for (auto token = lexer.next(); token.kind != syntax::TokenKind::end; token = lexer.next()) scan.add(token);
  } catch (const syntax::SqlFault&) {
    return std::nullopt;  // the server reports the fault when it prepares the statement
  }
  if (!scan.needs_literals()) return std::nullopt;
  const auto& marks = scan.placeholders();
  if (marks.size() != values.size()) throw wrong_count_error(marks.size(), values.size());
  std::string text;
  std::size_t copied = 0;
  for (std::size_t i = 0; i < marks.size(); ++i) {
    text.append(statement, copied, marks[i].offset - copied);
    text += marks[i].is_identifier ? identifier_of(connection, values[i], i + 1) : literal_of(connection, values[i]);
    copied = marks[i].offset + 1;
  }
  return text.append(statement, copied);
}

}  // namespace opshost::mysql
