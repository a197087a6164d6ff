#include "bindings/mysql/syntax/sql_mode.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace opshost::mysql::syntax {

namespace {

constexpr std::string_view kName = "SQL_MODE";

bool is_set(std::string_view statement) {
  statement.remove_prefix(executable_opening(statement));
  statement.remove_prefix(std::min(statement.find_first_not_of(" \t\r\n"), statement.size()));
  return upper(statement.substr(0, 3)) == "SET";
}

/// True for each name of the session's sql_mode.
bool is_session_mode(const std::string& name) {
  return name == "@@SQL_MODE" || name == "@@SESSION.SQL_MODE" || name == "@@LOCAL.SQL_MODE";
}

bool is_symbol(const Token& token, char c) { return token.kind == TokenKind::symbol && token.text.front() == c; }

/// A mode as a number: its bit 20 is NO_BACKSLASH_ESCAPES.
Backslash of_number(std::string_view digits) {
  std::uint64_t mode = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), mode);
  return (mode >> 20U & 1U) != 0 ? Backslash::is_text : Backslash::escapes;
}

bool names_mode(const Token& token) { return upper(token.text).contains("NO_BACKSLASH_ESCAPES"); }

}  // namespace

void SqlMode::follow(std::string_view statement) {
  if (!is_set(statement) || !upper(statement).contains(kName)) return;
  std::vector<Token> tokens;
  Lexer lexer(statement, ExecutableComments::are_code, backslash_);
  for (Token token = lexer.next(); token.kind != TokenKind::end; token = lexer.next()) tokens.push_back(token);
  for (const Assignment& assignment : assignments_of(tokens)) {
    const Backslash left = left_by(assignment.value);
    if (assignment.target == kName) {
      backslash_ = left;
    } else if (!assignment.target.empty()) {
      kept_[assignment.target] = left;
    }
  }
}

// SET [GLOBAL | SESSION] name = value, ...: the scope holds for all names that follow, up to the next scope.
std::vector<SqlMode::Assignment> SqlMode::assignments_of(const std::vector<Token>& set) {
  std::vector<Assignment> list;
  bool of_session = true;
  int depth = 0;
  bool in_value = false;
  for (std::size_t i = 1; i < set.size(); ++i) {
    const Token& token = set[i];
    std::string word = upper(token.text);
    std::erase(word, '`');
    if (is_symbol(token, '(')) ++depth;
    if (is_symbol(token, ')')) --depth;
    if (depth == 0 && is_symbol(token, ',')) {
      in_value = false;
    } else if (in_value) {
      list.back().value.push_back(token);
    } else if (is_symbol(token, '=')) {
      in_value = !list.empty();
    } else if (word == "STATEMENT") {
      return {};  // MariaDB's SET STATEMENT ... FOR sets a variable for one statement only
    } else if (word == "GLOBAL" || word == "PERSIST" || word == "PERSIST_ONLY") {
      of_session = false;
    } else if (word == "SESSION" || word == "LOCAL") {
      of_session = true;
    } else if (!is_symbol(token, ':')) {
      const bool is_mode = is_session_mode(word) || (word == kName && of_session);
      const bool is_own = word.starts_with("@") && !word.starts_with("@@");
      list.push_back({.target = is_mode ? std::string(kName) : is_own ? word : std::string()});
    }
  }
  return list;
}

// Combined modes (ANSI, TRADITIONAL, ORACLE) do not include NO_BACKSLASH_ESCAPES.
Backslash SqlMode::left_by(const std::vector<Token>& value) const {
  if (value.size() == 1) {
    const Token& only = value.front();
    if (only.kind == TokenKind::number) return of_number(only.text);
    if (only.kind == TokenKind::string || (only.kind == TokenKind::word && upper(only.text) != "DEFAULT")) {
      return names_mode(only) ? Backslash::is_text : Backslash::escapes;
    }
  }
  // CONCAT(@@sql_mode, ',ANSI') and similar expressions keep the modes that they do not name.
  if (std::ranges::any_of(value, names_mode)) return Backslash::unknown;
  for (const Token& token : value) {
    if (token.kind != TokenKind::variable) continue;
    const std::string name = upper(token.text);
    if (is_session_mode(name)) return backslash_;
    if (const auto kept = kept_.find(name); kept != kept_.end()) return kept->second;
  }
  // DEFAULT, the global mode, a variable that a query filled: the text does not tell the mode. Assume that this part of
  // it stays; a wrong guess mostly leaves a string open, which is an error before anything is sent.
  return backslash_;
}

}  // namespace opshost::mysql::syntax
