#pragma once
// Runs SQL scripts: statements in order on one connection, up to the first error.
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "bindings/mysql/statements.hpp"
#include "bindings/mysql/syntax/schema_change.hpp"
#include "bindings/mysql/syntax/statement.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::mysql {

struct ScriptFile {
  std::string file{};
};
OPSHOST_RECORD(ScriptFile, "A file of SQL", (file, "its path on this machine", required))
using ScriptSource = std::variant<std::string, ScriptFile>;

struct ScriptOptions {
  Duration timeout = std::chrono::hours(1);
  bool repeatable = false;
  Callback<std::int64_t, std::int64_t, std::int64_t> on_statement{};
};
OPSHOST_RECORD(ScriptOptions, "Options of a script", (timeout, "timeout for the whole script"),
               (repeatable, "true: the script is idempotent"),
               (on_statement, "called before each statement with its number, the number of statements, and its line"))

struct ScriptResult {
  std::uint64_t statements = 0;
  std::uint64_t affected = 0;
  bool transactional = false;
  std::vector<Warning> warnings{};
};
OPSHOST_RECORD(ScriptResult, "The result of a script", (statements, "number of executed statements"),
               (affected, "number of inserted, updated or deleted rows"),
               (transactional, "true: it ran in one transaction, so an error would have rolled back everything"),
               (warnings, "the server's warnings, at most 100"))

struct ScriptFailure {
  std::optional<std::string> file{};
  std::int64_t line = 0;
  std::int64_t number = 0;
  std::int64_t total = 0;
  std::int64_t applied = 0;
  std::string statement{};
  std::int64_t errno_value = 0;
  std::string sqlstate{};
  std::string message{};
};
OPSHOST_RECORD(ScriptFailure, "The statement at which a script stopped",
               (file, "the file; nil if the script was given as text"), (line, "the line where the statement starts"),
               (number, "its number, from 1"), (total, "number of statements in the script"),
               (applied,
                "number of statements before it that stay applied; 0 if everything was rolled back. If maybe_applied "
                "is true and the connection was lost, tables without transactions may keep more"),
               (statement, "the start of the statement"), (errno_value, "the server's error number", named("errno")),
               (sqlstate, "the server's SQLSTATE"), (message, "the server's message"))

struct ParsedStatement {
  std::string text{};
  std::int64_t line = 0;
  syntax::StatementKind kind = syntax::StatementKind::query;
  std::string verb{};
  bool only_reads = false;
};
OPSHOST_RECORD(ParsedStatement, "One statement of a SQL text", (text, "its text without the delimiter"),
               (line, "the line where it starts, from 1"), (kind, "its kind"), (verb, "its first word: \"ALTER\""),
               (only_reads, "true: `query` would accept it"))

/// Throws mysql.parse for text that cannot be parsed, and for a statement whose first words are unknown.
std::vector<ParsedStatement> parse(const std::string& text);
/// Throws mysql.parse for text that cannot be split into statements.
std::vector<syntax::SchemaChange> parse_changes(const std::string& text);

/// Throws mysql.script at the first statement that fails, mysql.timeout with the same detail on a timeout, and
/// mysql.parse before anything is sent.
Awaitable<ScriptResult> run_script(Call& call, Lease lease, ScriptSource source, ScriptOptions options);

}  // namespace opshost::mysql
