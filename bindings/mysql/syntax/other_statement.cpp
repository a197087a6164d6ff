#include <algorithm>
#include <array>

#include "bindings/mysql/syntax/statement_changes.hpp"

namespace opshost::mysql::syntax {

namespace {

class SetReader {
 public:
  SetReader(TokenReader& reader, SchemaChange& change) : reader_(reader), change_(change) {}

  void read() {
    change_.object = "session";
    if (reader_.at_any({"PASSWORD", "ROLE"}) || reader_.at({"DEFAULT", "ROLE"})) {
      change_.object = "user";
      return skip_rest(reader_, "only its first words were read", change_);
    }
    if (reader_.at("STATEMENT")) {
      throw Unreadable{"SET STATEMENT ... FOR runs another statement, which is not read; write that one alone"};
    }
    if (reader_.take("NAMES") || reader_.take("CHARSET") || reader_.take({"CHARACTER", "SET"})) {
      change_.actions.push_back({.kind = ActionKind::set_variable, .name = "NAMES"});
      reader_.step();
      if (reader_.take("COLLATE")) reader_.step();
      return reader_.expect_end();
    }
    do {
      read_assignment();
    } while (reader_.take_symbol(','));
    reader_.expect_end();
  }

 private:
  void read_assignment() {
    if (reader_.take_any({"GLOBAL", "PERSIST", "PERSIST_ONLY"})) {
      change_.object = "global";
    } else {
      reader_.take_any({"SESSION", "LOCAL"});
    }
    if (reader_.take("TRANSACTION")) {
      change_.actions.push_back({.kind = ActionKind::set_variable, .name = "TRANSACTION"});
      while (!reader_.at_end()) reader_.skip();
      return;
    }
    change_.actions.push_back({.kind = ActionKind::set_variable, .name = variable()});
    reader_.take_symbol(':');
    reader_.expect_symbol('=');
    if (reader_.at_end() || reader_.at_symbol(',')) reader_.fail();
    read_expressions(reader_, true, change_);
  }

  /// The variable without its scope. @@global.name is one token, and so is @@`name`.
  std::string variable() {
    if (!reader_.at_kind(TokenKind::variable)) return reader_.object_name().text();
    std::string name(reader_.next().text);
    reader_.step();
    if (!name.starts_with("@@")) return name;
    name.erase(0, 2);
    std::erase(name, '`');
    const auto point = name.find('.');
    if (point == std::string::npos) return name;
    const std::string scope = upper(name.substr(0, point));
    if (scope == "GLOBAL" || scope == "PERSIST" || scope == "PERSIST_ONLY") change_.object = "global";
    const bool is_scope = change_.object == "global" || scope == "SESSION" || scope == "LOCAL";
    return is_scope ? name.substr(point + 1) : name;
  }

  TokenReader& reader_;
  SchemaChange& change_;
};

/// Skips the body of a stored program. With another DELIMITER a ";" may also end the whole statement, and a second one
/// follows. So only a ";" between BEGIN, IF, CASE, a loop and their END is part of the body.
class BodyReader {
 public:
  explicit BodyReader(TokenReader& reader) : reader_(reader) {}

  void skip() {
    bool has_parts = false;
    while (!reader_.at_end()) {
      if (reader_.at_symbol(';')) {
        if (depth_ == 0) reader_.fail();
        has_parts = true;
      }
      follow();
      previous_ = upper(reader_.next().text);
      reader_.step();
    }
    // A word that only looks like BEGIN may have hidden a second statement.
    if (has_parts && depth_ > 0) reader_.fail();
  }

 private:
  void follow() {
    if (previous_ == ".") return;
    if (reader_.at("END")) {
      if (depth_ > 0) --depth_;
    } else if (previous_ == "END") {
      return;  // END CASE
    } else if (reader_.at("CASE") || at_block() || at_compound()) {
      ++depth_;
    }
  }

  /// BEGIN may also be a name, and BEGIN WORK begins a transaction.
  [[nodiscard]] bool at_block() const {
    return reader_.at("BEGIN") && reader_.at_kind(TokenKind::word, 1) && !reader_.at({"BEGIN", "WORK"});
  }

  /// IF(a, b, c) and REPEAT(a, b) are functions.
  [[nodiscard]] bool at_compound() const {
    constexpr std::array kBefore =
        std::to_array<std::string_view>({";", ":", ")", "BEGIN", "DO", "ELSE", "LOOP", "REPEAT", "ROW", "THEN"});
    if (!std::ranges::contains(kBefore, previous_)) return false;
    if (reader_.at("FOR")) return previous_ != ")";  // FOR UPDATE
    if (reader_.at("REPEAT")) return !reader_.at_symbol('(', 1);
    return reader_.at_any({"LOOP", "WHILE"}) || (reader_.at("IF") && !at_call());
  }

  /// True if the parenthesis behind the next word has a comma.
  [[nodiscard]] bool at_call() const {
    std::size_t depth = 0;
    std::size_t ahead = 1;
    do {
      if (reader_.at_symbol('(', ahead)) ++depth;
      if (reader_.at_symbol(')', ahead)) --depth;
      if (depth == 1 && reader_.at_symbol(',', ahead)) return true;
      ++ahead;
    } while (depth > 0 && reader_.has(ahead));
    return false;
  }

  TokenReader& reader_;
  std::string previous_;
  std::size_t depth_ = 0;
};

void read_call_statement(TokenReader& reader, SchemaChange& change) {
  ObjectName procedure = reader.object_name();
  change.object = "procedure";
  change.database = std::move(procedure.database);
  change.name = std::move(procedure.name);
  change.changes_rows = true;
  change.why = "what it runs is not in the text";
  if (reader.at_symbol('(')) reader.parenthesis();
  reader.expect_end();
}

}  // namespace

void skip_rest(TokenReader& reader, const char* why, SchemaChange& change) {
  if (!reader.at_end()) change.why = why;
  BodyReader(reader).skip();
}

void read_other_statement(TokenReader& reader, SchemaChange change, std::vector<SchemaChange>& changes) {
  if (reader.take("SET")) {
    SetReader(reader, change).read();
  } else if (reader.take("USE")) {
    change.object = "database";
    change.database = reader.name();
    change.name = change.database;
    reader.expect_end();
  } else if (reader.take("CALL")) {
    read_call_statement(reader, change);
  } else if (reader.take("DO")) {
    read_expressions(reader, false, change);
  } else {
    const bool runs_unseen = reader.at_any({"EXECUTE", "PREPARE"});
    if (reader.at("EXECUTE")) change.changes_rows = true;
    skip_rest(reader, runs_unseen ? "what it runs is not in the text" : "only its first words were read", change);
  }
  changes.push_back(std::move(change));
}

}  // namespace opshost::mysql::syntax
