#pragma once
// A list of records as a table that fits a terminal.
#include <string>
#include <vector>

#include "host/runtime/declare/raw_value.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::lua {

struct RecordTableOptions {
  std::int64_t width = 80;
  std::int64_t most = 0;
  bool color = false;
  std::vector<std::string> columns{};
  bool of_query = false;
};
OPSHOST_RECORD(RecordTableOptions, "How to show a list of records", (width, "columns of the terminal"),
               (most, "number of rows to show; 0: all"), (color, "with colours"),
               (columns, "names of the fields; default: those that tell something, the most telling first"),
               (of_query, "true: rows of a database, whose columns keep their names and may be NULL"))

struct RecordTable {
  std::string text{};
  std::vector<std::string> left_out{};
};
OPSHOST_RECORD(RecordTable, "A list of records as a table", (text, "the table"),
               (left_out, "names of fields that the terminal has no room for"))

RecordTable record_table(const RawValue& records, const RecordTableOptions& options);

/// Pushes the list of a record's keys, the most telling first: as they are declared, else names and then the others.
/// May raise (memory).
OnStack field_names(const RawValue& record);

}  // namespace opshost::lua
