#include "bindings/data/csv.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "host/runtime/lua/interrupt.hpp"

namespace opshost::data {

namespace {

/// Owns no memory, so a stop or a lack of memory may pass through it. It keeps no fields outside of Lua, so the
/// script's memory limit bounds every text.
class CsvScanner {
 public:
  CsvScanner(lua_State* state, std::string_view text, int scan) : state_(state), text_(text), scan_(scan) {
    lua_getfield(state, scan, "separator");
    separator_ = *lua_tostring(state, -1);
    lua_getfield(state, scan, "is_spaced");
    is_spaced_ = lua_toboolean(state, -1) != 0;
    lua_getfield(state, scan, "only_first");
    only_first_ = lua_toboolean(state, -1) != 0;
    lua_getfield(state, scan, "at");
    at_ = static_cast<std::size_t>(lua_tonumber(state, -1)) - 1;
    lua_pop(state, 4);
    lua_getfield(state, scan, "names");
    if (lua_istable(state, -1)) names_ = lua_gettop(state);
    if (names_ != 0) width_ = static_cast<int>(lua_objlen(state, names_));
  }

  void push_rows() {
    lua_createtable(state_, 0, 0);
    const int rows = lua_gettop(state_);
    int count = 0;
    while (at_ < text_.size() && !(only_first_ && count > 0)) {
      if (is_line_break(text_[at_])) {
        ++at_;
        continue;
      }
      first_ = at_;
      if (!push_row()) break;
      has_value_ ? lua_rawseti(state_, rows, ++count) : lua_settop(state_, rows);
    }
    lua_settop(state_, rows);
    set_number("at", at_ + 1);
    set_number("first", first_ + 1);
  }

 private:
  static bool is_line_break(char c) { return c == '\n' || c == '\r'; }
  static bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }
  [[nodiscard]] bool ends_field(char c) const { return c == separator_ || is_line_break(c); }
  [[nodiscard]] bool is_at(char c) const { return at_ < text_.size() && text_[at_] == c; }

  void set_number(const char* name, std::size_t number) const {
    lua_pushnumber(state_, static_cast<lua_Number>(number));
    lua_setfield(state_, scan_, name);
  }

  /// Returns false.
  bool fail(const char* problem, std::size_t at, int number = 0) {
    at_ = at;
    lua_pushstring(state_, problem);
    lua_setfield(state_, scan_, "problem");
    set_number("number", static_cast<std::size_t>(number));
    return false;
  }

  void poll() const {
    if (lua::interrupt_pending()) lua::raise_interrupt(state_);
  }

  bool push_row() {
    // Rows without names are as long as the row before them, as a rule. Growing a table is the main cost.
    constexpr int kMostExpected = 256;
    const int expected = std::min(width_, kMostExpected);
    lua_createtable(state_, names_ == 0 ? expected : 0, names_ == 0 ? 0 : expected);
    const int row = lua_gettop(state_);
    has_value_ = false;
    unnamed_column_ = 0;
    int column = 0;
    for (bool has_next = true; has_next; ++at_) {
      poll();
      while (is_spaced_ && is_at(' ')) ++at_;
      ++column;
      if (names_ != 0) lua_rawgeti(state_, names_, column);
      if (!(is_at('"') ? push_quoted() : push_unquoted())) return false;
      names_ == 0 ? lua_rawseti(state_, row, column) : store_named(row, column);
      has_next = is_at(separator_);
    }
    if (names_ == 0) width_ = column;
    if (!has_value_) return true;
    if (column != width_) return fail("width", first_, column);
    return unnamed_column_ == 0 || fail("unnamed", first_, unnamed_column_);
  }

  /// The name of the column, or nil, and the value are on top of the stack.
  void store_named(int row, int column) {
    if (lua_objlen(state_, -2) > 0) return lua_rawset(state_, row);
    if (unnamed_column_ == 0 && lua_objlen(state_, -1) > 0) unnamed_column_ = column;
    lua_pop(state_, 2);
  }

  void push_text(std::string_view value) {
    has_value_ = has_value_ || !std::ranges::all_of(value, is_space);
    lua_pushlstring(state_, value.data(), value.size());
  }

  bool push_unquoted() {
    const char* const begin = text_.data() + at_;
    const char* end = begin;
    while (end != text_.data() + text_.size() && !ends_field(*end)) ++end;
    const std::string_view value(begin, static_cast<std::size_t>(end - begin));
    at_ += value.size();
    push_text(value);
    return true;
  }

  bool push_quoted() {
    const std::size_t opening = at_;
    std::size_t doubled = 0;
    for (++at_; (at_ = text_.find('"', at_)) != std::string_view::npos; ++at_, ++doubled) {
      ++at_;
      if (!is_at('"')) break;
      poll();
    }
    if (at_ == std::string_view::npos) return fail("open_quote", opening);
    if (at_ < text_.size() && !ends_field(text_[at_])) return fail("after_quote", at_);
    const auto content = text_.substr(opening + 1, at_ - opening - 2);
    doubled == 0 ? push_text(content) : push_with_single_quotes(content);
    return true;
  }

  void push_with_single_quotes(std::string_view content) {
    has_value_ = true;
    luaL_Buffer value;
    luaL_buffinit(state_, &value);
    for (auto quote = content.find('"'); quote != std::string_view::npos; quote = content.find('"')) {
      luaL_addlstring(&value, content.data(), quote + 1);
      content.remove_prefix(quote + 2);
    }
    luaL_addlstring(&value, content.data(), content.size());
    luaL_pushresult(&value);
  }

  lua_State* state_;
  std::string_view text_;
  int scan_;
  int names_ = 0;  ///< on the stack; 0: rows are lists
  int width_ = 0;  ///< the number of names, or of the fields of the last row
  char separator_ = ',';
  bool is_spaced_ = false;
  bool only_first_ = false;
  std::size_t at_ = 0;
  std::size_t first_ = 0;  ///< where the current row begins
  bool has_value_ = false;
  int unnamed_column_ = 0;  ///< the row's first column with a value and without a name
};

/// The text is on top of the stack.
bool is_csv_formula(std::string_view text, lua::RawValue is_formula) {
  // Spares the call for most texts.
  if (text.empty() || std::isalnum(static_cast<unsigned char>(text.front())) != 0) return false;
  lua_pushvalue(is_formula.state, is_formula.index);
  lua_pushvalue(is_formula.state, -2);
  lua_call(is_formula.state, 1, 1);
  const bool answer = lua_toboolean(is_formula.state, -1) != 0;
  lua_pop(is_formula.state, 1);
  return answer;
}

void append_csv_field(std::string& line, std::string_view text, char separator, lua::RawValue is_formula) {
  const bool is_for_spreadsheet = lua_isfunction(is_formula.state, is_formula.index);
  const auto is_special = [=](char c) {
    // A spreadsheet may split at any of these, whatever the separator is.
    const bool may_split = is_for_spreadsheet && (c == ',' || c == ';' || c == '\t');
    return may_split || c == separator || c == '"' || c == '\r' || c == '\n';
  };
  const bool needs_quotes = text.empty() || std::ranges::any_of(text, is_special);
  if (needs_quotes) line += '"';
  if (is_for_spreadsheet && is_csv_formula(text, is_formula)) line += '\'';
  for (auto quote = needs_quotes ? text.find('"') : text.size(); quote < text.size(); quote = text.find('"')) {
    line.append(text.substr(0, quote + 1)) += '"';
    text.remove_prefix(quote + 1);
  }
  line += text;
  if (needs_quotes) line += '"';
}

}  // namespace

lua::OnStack csv_rows(lua::RawString text, lua::RawValue scan) {
  CsvScanner(text.state, text.text, scan.index).push_rows();
  return {};
}

std::string csv_line(lua::RawValue fields, std::int64_t count, lua::RawString separator, lua::RawValue is_formula) {
  constexpr std::size_t kUsualLength = 256;
  std::string line;
  line.reserve(kUsualLength);
  for (int i = 1; i <= count; ++i) {
    if (i > 1) line += separator.text.front();
    lua_rawgeti(fields.state, fields.index, i);
    std::size_t length = 0;
    if (const char* text = lua_tolstring(fields.state, -1, &length)) {
      append_csv_field(line, {text, length}, separator.text.front(), is_formula);
    }
    lua_pop(fields.state, 1);
  }
  return line;
}

}  // namespace opshost::data
