#pragma once
// Inserts many rows: multi-row INSERTs in one transaction.
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bindings/mysql/statements.hpp"

namespace opshost::mysql {

struct InsertOptions {
  std::optional<Duration> timeout{};
  bool repeatable = false;
  std::uint32_t rows_per_statement = 1000;
};
OPSHOST_RECORD(InsertOptions, "Options for inserting many rows",
               (timeout, "timeout; default is the connection's, or 60s"),
               (repeatable, "true: the insert is idempotent"),
               (rows_per_statement, "maximum number of rows per INSERT"))

struct InsertResult {
  std::uint64_t affected = 0;
  std::uint64_t statements = 0;
  std::vector<Warning> warnings{};
};
OPSHOST_RECORD(InsertResult, "The result of insert_many", (affected, "number of inserted rows"),
               (statements, "number of INSERT statements used"), (warnings, "the server's warnings, at most 100"))

using InsertRow = std::map<std::string, Value>;

/// Quotes `name`. Throws usage.argument for an empty name or a NUL byte.
std::string quoted_part(const std::string& name);
/// Like quoted_part; for "db.table" it quotes both parts.
std::string quoted_table(const std::string& name);

/// Throws usage.argument for a row without columns, or with a value that cannot be bound.
void check_row(const InsertRow& row, std::size_t number);

/// Uses a connection of its own. If one row fails, none is inserted, provided the table's engine has transactions.
Awaitable<InsertResult> insert_rows(Call& call, Lease lease, std::string table, std::vector<InsertRow> rows,
                                    InsertOptions options);

/// Throws usage.argument for what `insert_rows` cannot send.
void check_insert(const std::string& table, const std::vector<InsertRow>& rows, const InsertOptions& options);

}  // namespace opshost::mysql
