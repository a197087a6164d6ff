// Text: columns and tables for terminals, encodings, hashes.
#include <algorithm>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/tar.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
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

}  // namespace

void add_text_natives(lua_State* state) {
  set_native(state, "ascending", ascending);
  set_native(state, "cells_at", cells_at);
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
