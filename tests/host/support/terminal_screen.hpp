#pragma once
// A terminal's screen: what a person sees after the bytes that a program wrote. It knows only the sequences that
// opshost sends.
#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::test {

class TerminalScreen {
 public:
  TerminalScreen(std::size_t columns, std::size_t rows) : columns_(columns), rows_(rows, Row(columns, " ")) {}

  void write(std::string_view text) {
    while (!text.empty()) {
      if (text.starts_with("\x1b[")) {
        const auto end = text.find_first_of("ABCDJKmhlH", 2);
        REQUIRE(end != std::string_view::npos);
        const std::string count(text.substr(2, end - 2));
        obey(text[end], count.empty() || count.front() == '?' ? 1 : std::stoul(count));
        text.remove_prefix(end + 1);
        continue;
      }
      const auto character = decode_utf8(text);
      REQUIRE(character);
      put(text.substr(0, character->length));
      text.remove_prefix(character->length);
    }
  }

  /// The rows without blanks at their ends, and without empty rows at the end.
  [[nodiscard]] std::vector<std::string> shown() const {
    std::vector<std::string> lines;
    for (const auto& row : rows_) {
      std::string line;
      for (const auto& cell : row) line += cell;
      lines.push_back(line.substr(0, line.find_last_not_of(' ') + 1));
    }
    while (!lines.empty() && lines.back().empty()) lines.pop_back();
    return lines;
  }
  [[nodiscard]] std::size_t row() const { return row_; }
  [[nodiscard]] std::size_t column() const { return column_; }

 private:
  using Row = std::vector<std::string>;  ///< a wide character takes a cell and an empty one

  void obey(char letter, std::size_t count) {
    if (letter == 'A') row_ -= std::min(row_, count);
    if (letter == 'B') row_ = std::min(row_ + count, rows_.size() - 1);
    if (letter == 'C') column_ = std::min(column_ + count, columns_ - 1);
    if (letter == 'D') column_ -= std::min(column_, count);
    if (letter == 'K') clear(row_, column_);
    if (letter == 'J') {
      clear(row_, column_);
      for (std::size_t i = row_ + 1; i < rows_.size(); ++i) clear(i, 0);
    }
  }
  void clear(std::size_t row, std::size_t from) {
    for (std::size_t i = from; i < columns_; ++i) rows_[row][i] = " ";
  }
  void go_down() {
    if (++row_ < rows_.size()) return;
    rows_.erase(rows_.begin());
    rows_.emplace_back(columns_, " ");
    --row_;
  }
  void put(std::string_view character) {
    if (character == "\r") column_ = 0;
    if (character == "\n") {
      column_ = 0;  // the terminal's mode adds the CR
      go_down();
    }
    if (character.front() < ' ' && character.front() >= 0) return;
    const std::size_t width = display_width(character);
    if (width == 0) return void(rows_[row_][column_ - 1] += character);
    if (column_ + width > columns_) {
      column_ = 0;
      go_down();
    }
    rows_[row_][column_] = character;
    if (width == 2) rows_[row_][column_ + 1] = "";
    column_ += width;
  }

  std::size_t columns_;
  std::vector<Row> rows_;
  std::size_t row_ = 0;
  std::size_t column_ = 0;  ///< columns_ behind a full row
};

}  // namespace opshost::test
