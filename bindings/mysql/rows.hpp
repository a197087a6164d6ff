#pragma once
// Rows as plain C++ values, to pass them from a blocking thread to the loop. Every value is the server's exact text
// (for BIT its bytes). The Lua type is chosen once per column.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/declare/record.hpp"

struct st_mysql;
struct st_mysql_res;

namespace opshost::mysql {

enum class ValueForm : std::uint8_t {
  integer,  ///< a Lua number below 10^14, otherwise an ops.int64; text beyond 64 bits
  bits,     ///< BIT: an unsigned integer, most significant byte first
  number,   ///< FLOAT and DOUBLE
  bytes,    ///< everything else: text, decimals with a fraction, dates, blobs
};

struct Column {
  std::string name{};
  std::string type{};
  std::string table{};
  bool nullable = true;
  ValueForm form = ValueForm::bytes;
};
OPSHOST_RECORD(Column, "A column of a result", (name, "its name, or its alias"),
               (type, "the server's type name: \"BIGINT UNSIGNED\""),
               (table, "the source table; empty for an expression"), (nullable, "false: never NULL"))

/// The rows of one result, stored one after the other, each value with its size.
class RowBatch {
 public:
  static constexpr std::uint32_t kNull = 0xFFFFFFFF;

  void reserve_columns(std::size_t columns) { columns_ = columns; }
  void add(std::string_view value) {
    sizes_.push_back(static_cast<std::uint32_t>(value.size()));
    bytes_.append(value);
  }
  void add_null() { sizes_.push_back(kNull); }

  [[nodiscard]] std::size_t columns() const { return columns_; }
  [[nodiscard]] std::size_t rows() const { return columns_ == 0 ? 0 : sizes_.size() / columns_; }
  [[nodiscard]] std::size_t size() const { return bytes_.size() + sizes_.size() * sizeof(std::uint32_t); }
  [[nodiscard]] const std::vector<std::uint32_t>& sizes() const { return sizes_; }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  std::size_t columns_ = 0;
  std::vector<std::uint32_t> sizes_;
  std::string bytes_;
};

/// Frees a result with unread rows. Rows are read directly from the client library: the Connector's ResultSet would
/// copy each one twice more.
struct ResultEnd {
  void operator()(st_mysql_res* result) const;
};
using OpenResult = std::unique_ptr<st_mysql_res, ResultEnd>;

/// Throws the connection's last error as sql::SQLException, as the Connector does.
[[noreturn]] void throw_last_error(st_mysql& connection);

/// Blocking. Opens the result of the last statement. Throws sql::SQLException if it has none.
OpenResult open_result(st_mysql& connection);

/// The columns of an open result. Throws Error("mysql.duplicate_column") if two have the same name.
std::vector<Column> read_columns(st_mysql_res& result);

/// Appends the row that the client library has just read.
void add_row(st_mysql_res& result, char** row, RowBatch& batch);
/// Blocking. Appends rows up to about `max_bytes`. False: no more rows. Throws sql::SQLException.
bool read_rows(st_mysql& connection, st_mysql_res& result, std::size_t max_bytes, RowBatch& batch);

}  // namespace opshost::mysql
