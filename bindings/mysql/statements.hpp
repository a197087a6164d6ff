#pragma once
// Runs one query or change on a connection, for databases, sessions and transactions. Runs on the loop.
#include <memory>
#include <optional>
#include <string>

#include "bindings/mysql/connection/pool.hpp"

namespace opshost::mysql {

struct QueryOptions {
  std::optional<Duration> timeout{};
  std::vector<std::string> json_columns{};  ///< used by bindings/mysql/lua/init.lua
};
OPSHOST_RECORD(QueryOptions, "Options of a query",
               (timeout, "timeout for each part of the answer; default is the connection's, or 60s"),
               (json_columns, "names of columns that contain JSON: they become tables, with ops.null for null"))

struct ExecuteOptions {
  static constexpr bool kOfStatement = true;
  std::optional<Duration> timeout{};
  bool repeatable = false;
  Size max_result = 64_MiB;
};
OPSHOST_RECORD(
    ExecuteOptions, "Options of a statement",
    (timeout,
     "timeout; the statement is then killed on the server. Default is the connection's, or 1h; in a procedure 60s"),
    (repeatable, "true: the statement is idempotent, so a resume may send it again"),
    (max_result, "limit for the rows it returns, in bytes; more is an error"))

/// A query with unread rows. Holds its connection until the last row was read.
class Cursor {
 public:
  explicit Cursor(Lease lease) : lease_(std::move(lease)) {}

  /// Throws `closed` after close().
  [[nodiscard]] Lease& lease();
  void close() { lease_.reset(); }
  [[nodiscard]] std::string text() const { return "rows"; }

 private:
  Lease lease_;
};

/// Rows of one result, and the cursor for the rest.
struct Fetched {
  std::shared_ptr<const std::vector<Column>> columns{};
  RowBatch rows{};
  std::shared_ptr<Cursor> more{};  ///< nullptr: no more rows
};

struct ExecuteResult {
  std::uint64_t affected = 0;
  std::optional<std::uint64_t> last_insert_id{};
  std::vector<Warning> warnings{};
  std::vector<Fetched> results{};
};
OPSHOST_RECORD(ExecuteResult, "The result of a change", (affected, "number of inserted, updated or deleted rows"),
               (last_insert_id, "the first AUTO_INCREMENT value it created; nil: none"),
               (warnings, "the server's warnings, at most 100"),
               (results, "rows that it returned, a list for each result: for CALL, for INSERT ... RETURNING"))

/// Throws usage.argument for an empty statement.
void check_statement(const std::string& statement);
/// Throws mysql.not_a_query for a statement that does more than read; the message recommends `execute`.
void require_query(const std::string& statement, syntax::Backslash backslash = syntax::Backslash::unknown);

/// Starts a query and reads its first rows.
Awaitable<Fetched> open_query(Call& call, Lease lease, std::string statement, ValueList values);
/// Reads the next rows.
Awaitable<Fetched> fetch_more(Call& call, std::shared_ptr<Cursor> cursor, QueryOptions options);
/// Discards the remaining rows, and closes the connection.
void close_cursor(const std::shared_ptr<Cursor>& cursor);
Awaitable<ExecuteResult> execute_on(Call& call, Lease lease, std::string statement, ValueList values,
                                    const ExecuteOptions& options);

}  // namespace opshost::mysql
