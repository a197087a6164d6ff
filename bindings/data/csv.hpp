#pragma once
// The loops over the bytes of CSV. lua/csv.lua and lua/csv_writer.lua have the dialects, the checks and the messages.
#include <cstdint>
#include <string>

#include "host/runtime/declare/raw_value.hpp"

namespace opshost::data {

/// Reads the rows that have a value, and returns them. `scan` is a data.CsvScan (lua/csv.lua), which is updated.
lua::OnStack csv_rows(lua::RawString text, lua::RawValue scan);

/// The first `count` of `fields` as a line, without its line break. A field that is no string is left empty.
/// `is_formula` is a function, or false: formulas are not escaped.
std::string csv_line(lua::RawValue fields, std::int64_t count, lua::RawString separator, lua::RawValue is_formula);

}  // namespace opshost::data
