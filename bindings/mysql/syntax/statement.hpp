#pragma once
// Classifies a statement by its first words. Anything unclear is refused.
#include <cstdint>
#include <string>
#include <string_view>

#include "bindings/mysql/syntax/lexer.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::mysql::syntax {

enum class StatementKind : std::uint8_t { query, dml, ddl, transaction, administration };
OPSHOST_ENUM(StatementKind, "The kind of a statement, by its first words", (query, "query"), (dml, "dml"), (ddl, "ddl"),
             (transaction, "transaction"), (administration, "administration"))

/// The classification of a statement, or why it failed.
struct Classified {
  bool known = false;
  StatementKind kind = StatementKind::query;
  std::string verb{};  ///< its first word; after WITH the main verb: "SELECT", "ALTER"
  /// True for a query that may run in a READ ONLY session: one SELECT, SHOW, DESCRIBE, EXPLAIN or WITH ... SELECT that
  /// writes no file or variable and takes no lock.
  bool only_reads = false;
  /// True if the statement may commit the open transaction: DDL, COMMIT, GRANT, LOCK TABLES, SET autocommit. CALL and
  /// EXECUTE may do so too; only the server knows.
  bool ends_transaction = false;
  /// True if ROLLBACK undoes everything that outlasts the session: changes of rows, in tables with transactions.
  bool undoable = false;
  std::string why{};  ///< where `known` or `only_reads` is false
};

/// `text` is one statement, with or without the final semicolon. Executable comments are checked both ways: it is a
/// query only if it is one with them and without them. If the session's mode is unknown, a backslash escapes, unless
/// the text can only be read the other way. Never throws; unreadable text is `unknown`.
Classified classify(std::string_view text, Backslash backslash = Backslash::unknown);

}  // namespace opshost::mysql::syntax
