#include "bindings/mysql/syntax/schema_change.hpp"

#include <algorithm>
#include <array>

#include "bindings/mysql/syntax/executable_comments.hpp"
#include "bindings/mysql/syntax/script.hpp"
#include "bindings/mysql/syntax/statement.hpp"
#include "bindings/mysql/syntax/statement_changes.hpp"

namespace opshost::mysql::syntax {

namespace {

using Changes = std::vector<SchemaChange>;

bool is_verb_of(std::string_view verb, std::initializer_list<std::string_view> verbs) {
  return std::ranges::contains(verbs, verb);
}

void read_by_verb(TokenReader& reader, SchemaChange change, Changes& changes) {
  const std::string& verb = change.verb;
  if (is_verb_of(verb, {"CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE"})) {
    read_schema_statement(reader, std::move(change), changes);
  } else if (is_verb_of(verb, {"INSERT", "REPLACE", "UPDATE", "DELETE", "LOAD", "SELECT", "TABLE", "VALUES"})) {
    read_row_statement(reader, std::move(change), changes);
  } else {
    read_other_statement(reader, std::move(change), changes);
  }
}

/// Empty: without its executable comments nothing is left of the statement.
Changes changes_of(const std::string& text, const ScriptStatement& statement) {
  SchemaChange change{.line = static_cast<std::int64_t>(statement.line), .text = std::string(statement.text)};
  Changes changes;
  try {
    TokenReader reader(text, statement.line, statement.backslash);
    if (reader.at_end()) return {};
    const Classified about = classify(text, statement.backslash);
    if (!about.known) throw Unreadable{about.why};
    change.verb = about.verb;
    // EXPLAIN ANALYZE and ANALYZE run the statement behind them.
    change.changes_rows = !about.only_reads && is_verb_of(about.verb, {"EXPLAIN", "DESCRIBE", "DESC"});
    read_by_verb(reader, change, changes);
    return changes;
  } catch (const Unreadable& unreadable) {
    change.why = unreadable.why;
  } catch (const SqlFault& fault) {
    change.why = fault.what;
  }
  change.verb = "unknown";
  change.changes_rows = true;
  return {std::move(change)};
}

void read_all_ways(const ScriptStatement& statement, Changes& changes) {
  std::vector<Changes> known;
  for (const StatementReading& reading : readings_of(statement.text, statement.backslash)) {
    Changes found = changes_of(reading.text, statement);
    if (found.empty() || std::ranges::contains(known, found)) continue;
    known.push_back(found);
    for (SchemaChange& change : found) {
      change.skips = reading.skips;
      changes.push_back(std::move(change));
    }
  }
}

}  // namespace

std::vector<SchemaChange> schema_changes(std::string_view script) {
  Changes changes;
  for (const ScriptStatement& statement : split_script(script)) {
    try {
      read_all_ways(statement, changes);
    } catch (const SqlFault& fault) {
      changes.push_back({.line = static_cast<std::int64_t>(statement.line),
                         .text = std::string(statement.text),
                         .verb = "unknown",
                         .changes_rows = true,
                         .why = fault.what});
    }
  }
  return changes;
}

}  // namespace opshost::mysql::syntax
