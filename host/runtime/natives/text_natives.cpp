// Text: columns and tables for terminals, encodings, hashes.
#include <algorithm>
#include <array>
#include <bit>
#include <boost/endian/conversion.hpp>
#include <cmath>
#include <span>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/tar.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/lua/sandbox/pattern.hpp"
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

/// The class %s of patterns.
bool is_lua_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

std::string_view without_leading_spaces(std::string_view text) {
  return {std::find_if(text.begin(), text.end(), [](char c) { return !is_lua_space(c); }), text.end()};
}

std::string_view without_trailing_spaces(std::string_view text) {
  return {text.begin(), std::find_if(text.rbegin(), text.rend(), [](char c) { return !is_lua_space(c); }).base()};
}

// trim(text, keeps_start) -> the text without blanks and line breaks at its end, and at its start
int trim_text(lua_State* state) {
  const auto text = view_at(state, 1);
  const auto rest = without_trailing_spaces(lua_toboolean(state, 2) != 0 ? text : without_leading_spaces(text));
  rest.size() == text.size() ? lua_settop(state, 1) : lua_pushlstring(state, rest.data(), rest.size());
  return 1;
}

/// Makes a list of texts. The first ones wait on the stack, so that a short list gets its size at once.
class TextList {
 public:
  explicit TextList(lua_State* state) : state_(state) { luaL_checkstack(state, kWaiting + 2, "no room for a list"); }

  [[nodiscard]] int size() const { return size_; }
  void add(std::string_view text) {
    lua_pushlstring(state_, text.data(), text.size());
    if (++size_ > kWaiting) lua_rawseti(state_, -2, size_);
    if (size_ == kWaiting) make_table();
  }
  /// Leaves the list on the stack, and returns 1.
  int finish() {
    if (size_ < kWaiting) make_table();
    return 1;
  }

 private:
  static constexpr int kWaiting = 32;

  void make_table() {
    lua_createtable(state_, size_, 0);
    const int table = lua_gettop(state_) - size_;
    lua_insert(state_, table);
    for (int i = size_; i > 0; --i) lua_rawseti(state_, table, i);
  }

  lua_State* state_;
  int size_ = 0;
};

// split_lines(text) -> the lines, without \n and \r\n. A line break at the end starts no further line
int split_lines(lua_State* state) {
  auto text = view_at(state, 1);
  TextList lines(state);
  while (!text.empty()) {
    const auto line = text.substr(0, text.find('\n'));
    lines.add(line.ends_with('\r') ? line.substr(0, line.size() - 1) : line);
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return lines.finish();
}

// split_fields(line, separator, most) -> the fields; the last of `most` gets the rest. No separator: any blanks
int split_fields(lua_State* state) {
  const auto separator = lua_isnoneornil(state, 2) ? std::string_view() : view_at(state, 2);
  const lua_Number most = lua_type(state, 3) == LUA_TNUMBER ? lua_tonumber(state, 3) : HUGE_VAL;
  auto rest = view_at(state, 1);
  TextList fields(state);
  if (separator.empty()) rest = without_trailing_spaces(without_leading_spaces(rest));
  if (separator.empty() && rest.empty()) return fields.finish();
  while (fields.size() + 1 < most) {
    const auto at_space = [&] {
      return std::find_if(rest.begin(), rest.end(), [](char c) { return is_lua_space(c); });
    };
    const char* end = separator.empty() ? at_space() : find_plain(state, rest, separator);
    if (end == nullptr || end == rest.end()) break;
    fields.add({rest.begin(), end});
    rest = {end + separator.size(), rest.end()};
    if (separator.empty()) rest = without_leading_spaces(rest);
  }
  fields.add(rest);
  return fields.finish();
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

Any decoded_text(std::string text, std::optional<bool> keeps_other_bytes) {
  const auto problem = decode_text(text, keeps_other_bytes.value_or(false) ? OtherBytes::keep : OtherBytes::refuse);
  if (!problem) return ValueMap{{"text", std::move(text)}};
  return ValueMap{{"problem", place_text("", problem->place) + ": " + problem->text}};
}

bool text_is_utf8(const RawString& text) { return is_utf8(text.text); }

std::string sha256_of_text(const RawString& text) { return sha256_hex(text.text); }

std::string hex_of_text(const RawString& bytes) { return to_hex(bytes.text); }

std::string digest_of_text(const std::string& algorithm, const RawString& text, const std::optional<std::string>& key) {
  if (algorithm == "crc32") {
    const std::uint32_t crc = crc32_of(text.text);
    return {static_cast<char>(crc >> 24U), static_cast<char>(crc >> 16U), static_cast<char>(crc >> 8U),
            static_cast<char>(crc)};
  }
  if (auto digest = key ? hmac_bytes(algorithm, *key, text.text) : digest_bytes(algorithm, text.text)) return *digest;
  throw Error("usage.argument", "this machine's OpenSSL does not offer " + algorithm + "; check openssl.cnf");
}

std::string header_of_member(std::string name, const std::string& type, std::int64_t size, std::int64_t mode,
                             std::int64_t modified) {
  return tar_header({.name = std::move(name),
                     .type = type.at(0),
                     .mode = static_cast<std::uint32_t>(mode),
                     .size = static_cast<std::uint64_t>(size),
                     .mtime = modified});
}

std::string printable_text(const std::string& text) { return printable(text); }

std::vector<Fields> file_effects_table() {
  std::vector<Fields> rows;
  for (const auto& effect : file_effects()) {
    ValueList functions;
    for (const auto name : effect.functions) functions.emplace_back(std::string(name));
    Fields& row = rows.emplace_back(Fields{{"action", Value(std::string(effect.action))},
                                           {"functions", Value(std::move(functions))},
                                           {"is_staged", Value(effect.is_staged)}});
    const auto add_position = [&row](const char* name, std::size_t position) {
      if (position != 0) row.emplace(name, Value(static_cast<std::int64_t>(position)));
    };
    add_position("path", effect.path);
    add_position("source", effect.source);
    add_position("content", effect.content);
    add_position("options", effect.options);
  }
  return rows;
}

// ascending(one, other) -> one < other; for table.sort. Raises the stop if the script has to end
int ascending(lua_State* state) {
  if (interrupt_pending()) raise_interrupt(state);
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

/// An element of a list of numbers or of strings.
struct SortKey {
  std::uint64_t order;  ///< compares like the number, or like the first eight bytes of the string
  const char* text;     ///< nullptr for a number
  std::uint32_t size;
  int position;  ///< in the unsorted list; 0: it has been moved
};

/// False: the value on top of the stack has another type, or is NaN or -0, whose position depends on the algorithm.
bool read_sort_key(lua_State* state, int type, SortKey& key) {
  if (lua_type(state, -1) != type) return false;
  if (type == LUA_TNUMBER) {
    const double number = lua_tonumber(state, -1);
    const auto bits = std::bit_cast<std::uint64_t>(number);
    key.order = number < 0 ? ~bits : bits | std::uint64_t{1} << 63U;
    return number < 0 || (number >= 0 && !std::signbit(number));
  }
  const auto text = view_at(state, -1);
  std::array<unsigned char, 8> start{};
  std::copy_n(text.begin(), std::min(text.size(), start.size()), start.begin());
  key = {boost::endian::load_big_u64(start.data()), text.data(), static_cast<std::uint32_t>(text.size()), key.position};
  return true;
}

/// Moves the elements of the list at index 1 to the positions of their keys, cycle by cycle.
void rearrange(lua_State* state, std::span<SortKey> keys) {
  const auto take_source = [keys](int to) { return std::exchange(keys[static_cast<std::size_t>(to - 1)].position, 0); };
  for (int first = 1; first <= static_cast<int>(keys.size()); ++first) {
    int to = first;
    int from = take_source(to);
    if (from == 0) continue;
    lua_rawgeti(state, 1, first);
    for (; from != first; to = from, from = take_source(to)) {
      lua_rawgeti(state, 1, from);
      lua_rawseti(state, 1, to);
    }
    lua_rawseti(state, 1, to);
  }
}

// sort_plain(list, may_stop) -> true if the list has only numbers or only strings, and is sorted now. Equal elements
// are identical, so the result is that of LuaJIT's slower table.sort
int sort_plain(lua_State* state) {
  const bool may_stop = lua_toboolean(state, 2) != 0;
  lua_rawgeti(state, 1, 1);
  const int type = lua_type(state, -1);
  if (type != LUA_TNUMBER && type != LUA_TSTRING) return 0;
  // A userdata counts against the memory limit, and Lua frees it after a stop.
  const std::size_t count = lua_objlen(state, 1);
  const std::span keys(static_cast<SortKey*>(lua_newuserdata(state, count * sizeof(SortKey))), count);
  int position = 0;
  for (SortKey& key : keys) {
    key = {.order = 0, .text = nullptr, .size = 0, .position = ++position};
    lua_rawgeti(state, 1, position);
    if (!read_sort_key(state, type, key)) return 0;
    lua_pop(state, 1);
  }
  std::uint16_t comparisons = 0;
  std::sort(keys.data(), keys.data() + count, [&](const SortKey& one, const SortKey& other) {
    if (++comparisons == 0 && may_stop && interrupt_pending()) raise_interrupt(state);
    if (one.order != other.order || one.text == other.text) return one.order < other.order;
    return std::string_view(one.text, one.size) < std::string_view(other.text, other.size);
  });
  rearrange(state, keys);
  lua_pushboolean(state, 1);
  return 1;
}

}  // namespace

void add_text_natives(lua_State* state) {
  set_native(state, "ascending", ascending);
  set_native(state, "sort_plain", sort_plain);
  set_native(state, "cells_at", cells_at);
  set_native(state, "trim", trim_text);
  set_native(state, "split_lines", split_lines);
  set_native(state, "split_fields", split_fields);
}

void declare_text_natives(Module& natives) {
  natives.observe("printable", printable_text, {{"text"}}, "The text with its control characters escaped");
  natives.observe("decode_text", decoded_text, {{"bytes"}, {"keeps_other_bytes"}},
                  "{text} in UTF-8 without a byte order mark, or {problem}");
  natives.observe("is_utf8", text_is_utf8, {{"text"}}, "True if all bytes are UTF-8");
  natives.observe("sha256", sha256_of_text, {{"text"}}, "The SHA-256 in hexadecimal digits");
  natives.observe("digest", digest_of_text, {{"algorithm"}, {"text"}, {"key"}}, "Its bytes; with a key, of the HMAC");
  natives.observe("tar_header", header_of_member, {{"name"}, {"type"}, {"size"}, {"mode"}, {"modified"}},
                  "The blocks before the content of a member");
  natives.observe("to_hex", hex_of_text, {{"bytes"}}, "Two lower-case digits for each byte");
  natives.observe("to_base64", to_base64, {{"bytes"}}, "With padding, on one line");
  natives.observe("from_base64", from_base64, {{"text"}}, "The bytes; nil: the text is not base64");
  natives.observe("columns_of", columns_of, {{"line"}, {"offsets"}}, "The terminal columns of these bytes of a line");
  natives.observe("table_text", table_text, {{"titles"}, {"rows"}}, "Aligned columns");
  natives.observe("file_effects", file_effects_table, {}, "What the functions of the bindings do to files");
}

}  // namespace opshost::lua
