// Text: columns and tables for terminals, base64.
#include <algorithm>

#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/display_width.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::lua {

namespace {

/// Walks through a line by terminal columns, counted from 1.
class LineWalk {
 public:
  explicit LineWalk(std::string_view line) : line_(line) {}

  [[nodiscard]] std::size_t offset() const { return offset_; }
  [[nodiscard]] std::size_t column() const { return column_; }
  [[nodiscard]] bool done() const { return offset_ >= line_.size(); }
  /// Skips one character.
  void step() {
    const auto character = decode_utf8(line_.substr(offset_));
    const std::size_t length = character ? character->length : 1;
    is_behind_blank_ = line_[offset_] == ' ' || line_[offset_] == '\t';
    column_ += display_width(line_.substr(offset_, length));
    offset_ += length;
  }
  void to_column(std::size_t column) {
    while (!done() && column_ < column) step();
  }
  /// Positions before the start and after the end of the line count as blank.
  [[nodiscard]] bool is_behind_blank() const { return offset_ == 0 || is_behind_blank_ || done(); }

 private:
  std::string_view line_;
  std::size_t offset_ = 0;
  std::size_t column_ = 1;
  bool is_behind_blank_ = false;
};

/// `offsets` count from 1 and ascend.
std::vector<std::size_t> columns_of(const RawString& line, const std::vector<std::size_t>& offsets) {
  std::vector<std::size_t> columns;
  LineWalk walk(line.text);
  for (const auto offset : offsets) {
    while (!walk.done() && walk.offset() + 1 < offset) walk.step();
    columns.push_back(walk.column());
  }
  return columns;
}

// cells_at(line, columns) -> the text from each column (ascending) to the next, and the first column into which the
// text before it extends, or nil. Called for each line, so it makes no copies
int cells_at(lua_State* state) {
  const auto line = view_at(state, 1);
  LineWalk walk(line);
  const int count = static_cast<int>(lua_objlen(state, 2));
  lua_createtable(state, count, 0);
  int reached_into = 0;
  std::size_t begin = 0;
  for (int i = 1; i <= count; ++i) {
    lua_rawgeti(state, 2, i);
    walk.to_column(static_cast<std::size_t>(lua_tonumber(state, -1)));
    lua_pop(state, 1);
    if (i > 1) {
      lua_pushlstring(state, line.data() + begin, walk.offset() - begin);
      lua_rawseti(state, -2, i - 1);
    }
    if (reached_into == 0 && !walk.is_behind_blank()) reached_into = i;
    begin = walk.offset();
  }
  lua_pushlstring(state, line.data() + begin, line.size() - begin);
  lua_rawseti(state, -2, count);
  reached_into == 0 ? lua_pushnil(state) : lua_pushnumber(state, reached_into);
  return 2;
}

std::string table_text(const std::vector<std::string>& titles, std::vector<std::vector<std::string>> rows) {
  std::vector<Table::Column> columns;
  columns.reserve(titles.size());
  for (const auto& title : titles) columns.push_back({.title = printable(title)});
  Table table(std::move(columns));
  for (auto& row : rows) {
    std::vector<Table::Cell> cells;
    for (std::size_t i = 0; i < std::min(row.size(), titles.size()); ++i) cells.emplace_back(std::move(row[i]));
    table.add_row(std::move(cells));
  }
  return table.text(false);
}

std::string to_base64(const std::string& bytes) { return base64_encoded(bytes); }

std::optional<std::string> from_base64(const std::string& text) { return base64_decoded(text); }

std::string printable_text(const std::string& text) { return printable(text); }

// ascending(one, other) -> one < other; for table.sort. Raises the stop if the script has to end
int ascending(lua_State* state) {
  if (interrupt_pending()) raise_interrupt(state);
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

}  // namespace

void add_text_natives(lua_State* state) {
  set_native(state, "ascending", ascending);
  set_native(state, "cells_at", cells_at);
}

void declare_text_natives(Module& natives) {
  natives.observe("printable", printable_text, {{"text"}}, "The text with its control characters escaped");
  natives.observe("to_base64", to_base64, {{"bytes"}}, "With padding, on one line");
  natives.observe("from_base64", from_base64, {{"text"}}, "The bytes; nil: the text is not base64");
  natives.observe("columns_of", columns_of, {{"line"}, {"offsets"}}, "The terminal columns of these bytes of a line");
  natives.observe("table_text", table_text, {{"titles"}, {"rows"}}, "Aligned columns");
}

}  // namespace opshost::lua
