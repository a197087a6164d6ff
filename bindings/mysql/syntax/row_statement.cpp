#include <algorithm>
#include <array>

#include "bindings/mysql/syntax/statement_changes.hpp"

namespace opshost::mysql::syntax {

namespace {

/// Keywords that may stand before a parenthesis and are no functions.
constexpr std::array kBeforeParenthesis = std::to_array<std::string_view>(
    {"ALL",   "AND",       "ANY",    "AS",     "BETWEEN", "BY",     "CASE",  "CHAR",  "DECIMAL",   "DISTINCT",
     "DIV",   "ELSE",      "EXCEPT", "EXISTS", "FROM",    "HAVING", "IN",    "INDEX", "INTERSECT", "INTERVAL",
     "INTO",  "IS",        "JOIN",   "KEY",    "LATERAL", "LIKE",   "LIMIT", "NOT",   "ON",        "OR",
     "OVER",  "PARTITION", "RETURN", "SELECT", "SET",     "SOME",   "THEN",  "UNION", "UPDATE",    "USING",
     "VALUE", "VALUES",    "WHEN",   "WHERE",  "WITH",    "XOR"});

class ExpressionReader {
 public:
  ExpressionReader(TokenReader& reader, SchemaChange& change) : reader_(reader), change_(change) {}

  void read(bool up_to_comma) {
    while (!reader_.at_end() && !(up_to_comma && depth_ == 0 && reader_.at_symbol(','))) {
      if (reader_.at_symbol(';') || (depth_ == 0 && reader_.at_symbol(')'))) reader_.fail();
      look();
      if (reader_.at_symbol('(')) ++depth_;
      if (reader_.at_symbol(')')) --depth_;
      reader_.step();
    }
    if (depth_ > 0) reader_.fail();
  }

 private:
  void look() {
    // With ANSI_QUOTES this is a call, and without it no server takes it.
    if (reader_.at_kind(TokenKind::string) && reader_.at_symbol('(', 1)) reader_.fail();
    if (reader_.at({"ON", "DUPLICATE", "KEY", "UPDATE"})) {
      change_.actions.push_back({.kind = ActionKind::on_duplicate_key_update});
      change_.changes_rows = true;
    } else if (reader_.at("INTO") && (reader_.at_kind(TokenKind::variable, 1) || reader_.at({"INTO", "OUTFILE"}) ||
                                      reader_.at({"INTO", "DUMPFILE"}))) {
      change_.actions.push_back({.kind = ActionKind::into});
    }
    const bool is_name = reader_.at_kind(TokenKind::word) || reader_.at_kind(TokenKind::quoted);
    if (is_name && reader_.at_symbol('.', 1)) {
      qualifier_ = std::string(reader_.next().text) + ".";
      reader_.step();
    } else {
      if (is_name && reader_.at_symbol('(', 1)) add_call();
      qualifier_.clear();
    }
  }

  void add_call() {
    std::string name(reader_.next().text);
    if (qualifier_.empty() && std::ranges::contains(kBeforeParenthesis, upper(name))) return;
    name = qualifier_ + name;
    std::erase(name, '`');
    const bool known = std::ranges::any_of(change_.actions, [&](const SchemaAction& action) {
      return action.kind == ActionKind::call_function && upper(*action.name) == upper(name);
    });
    if (!known) change_.actions.push_back({.kind = ActionKind::call_function, .name = std::move(name)});
  }

  TokenReader& reader_;
  SchemaChange& change_;
  std::string qualifier_;
  std::size_t depth_ = 0;
};

class RowReader {
 public:
  RowReader(TokenReader& reader, SchemaChange& change) : reader_(reader), change_(change) {}

  void read() {
    const std::string& verb = change_.verb;
    change_.changes_rows = verb == "REPLACE" || verb == "UPDATE" || verb == "DELETE" || verb == "LOAD";
    // After WITH, the tables may be those of the WITH.
    if (reader_.take_any({"INSERT", "REPLACE"})) {
      read_insert();
    } else if (reader_.take("UPDATE")) {
      read_update();
    } else if (reader_.take("DELETE")) {
      read_delete();
    } else if (reader_.take("LOAD")) {
      read_load();
    }
    read_expressions(reader_, false, change_);
  }

 private:
  void set_table(ObjectName name) {
    change_.object = "table";
    change_.database = std::move(name.database);
    change_.name = std::move(name.name);
  }

  void read_insert() {
    reader_.take_any({"LOW_PRIORITY", "DELAYED", "HIGH_PRIORITY"});
    reader_.take("IGNORE");
    reader_.take("INTO");
    set_table(reader_.object_name());
    if (reader_.take("PARTITION")) reader_.parenthesis();
    // The list of columns, which would look like a call. A query in parentheses is read later.
    const bool has_query = reader_.at_symbol('(') && (reader_.at_symbol('(', 1) || at_query_inside());
    if (reader_.at_symbol('(') && !has_query) reader_.parenthesis();
  }

  [[nodiscard]] bool at_query_inside() {
    const std::size_t begin = reader_.position();
    reader_.step();
    const bool found = reader_.at_any({"SELECT", "WITH", "TABLE", "VALUES"});
    reader_.move_to(begin);
    return found;
  }

  /// A statement about several tables names none.
  void read_update() {
    change_.object = "table";
    reader_.take("LOW_PRIORITY");
    reader_.take("IGNORE");
    if (!reader_.at_kind(TokenKind::word) && !reader_.at_kind(TokenKind::quoted)) return;
    ObjectName table = reader_.object_name();
    reader_.take("AS");
    if (!reader_.at("SET") && (reader_.at_kind(TokenKind::word) || reader_.at_kind(TokenKind::quoted))) reader_.step();
    if (reader_.at("SET")) set_table(std::move(table));
  }

  void read_delete() {
    change_.object = "table";
    while (reader_.take_any({"LOW_PRIORITY", "QUICK", "IGNORE", "HISTORY"})) continue;
    if (!reader_.take("FROM")) return;
    ObjectName table = reader_.object_name();
    if (reader_.at_end() || reader_.at_any({"WHERE", "ORDER", "LIMIT", "RETURNING", "PARTITION"})) {
      set_table(std::move(table));
    }
  }

  void read_load() {
    while (!reader_.at_end() && !reader_.at({"INTO", "TABLE"})) reader_.step();
    reader_.expect({"INTO", "TABLE"});
    set_table(reader_.object_name());
    while (!reader_.at_end()) reader_.skip();
  }

  TokenReader& reader_;
  SchemaChange& change_;
};

}  // namespace

void read_expressions(TokenReader& reader, bool up_to_comma, SchemaChange& change) {
  ExpressionReader(reader, change).read(up_to_comma);
}

void read_row_statement(TokenReader& reader, SchemaChange change, std::vector<SchemaChange>& changes) {
  RowReader(reader, change).read();
  changes.push_back(std::move(change));
}

}  // namespace opshost::mysql::syntax
