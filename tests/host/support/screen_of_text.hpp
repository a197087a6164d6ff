#pragma once
// A terminal that understands what host/cli/progress/redraw.cpp sends.
#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::test {

class ScreenOfText {
 public:
  ScreenOfText(std::size_t rows, std::size_t columns) : columns_(columns), rows_(rows) {}

  void write(std::string_view text) {
    while (!text.empty()) {
      if (text.starts_with("\x1b[")) {
        const auto end = text.find_first_not_of("0123456789;?", 2);
        control(text[end], std::string(text.substr(2, end - 2)));
        text.remove_prefix(end + 1);
      } else {
        text.remove_prefix(character(text));
      }
    }
  }

  /// The lines from the first that ever scrolled out, without trailing blanks and empty lines at the end.
  [[nodiscard]] std::string text() const { return text_of({&history_, &rows_}); }
  /// The same without the lines that have scrolled out.
  [[nodiscard]] std::string visible() const { return text_of({&rows_}); }
  [[nodiscard]] std::size_t row() const { return row_; }
  [[nodiscard]] std::size_t column() const { return column_; }

 private:
  using Row = std::vector<std::string>;

  static std::string text_of(std::initializer_list<const std::vector<Row>*> parts) {
    std::string all;
    for (const auto* rows : parts) {
      for (const auto& row : *rows) {
        std::string line;
        for (const auto& cell : row) line += cell;
        line.erase(line.find_last_not_of(' ') + 1);
        all += line + "\n";
      }
    }
    all.erase(all.find_last_not_of('\n') + 1);
    return all;
  }

  void control(char what, const std::string& given) {
    if (what == 'h' || what == 'l' || what == 'm') return;
    const std::size_t count = given.empty() ? 1 : std::stoul(given);
    if (what == 'A') row_ -= std::min(row_, count);
    if (what == 'B') row_ = std::min(rows_.size() - 1, row_ + count);
    if (what == 'H') row_ = column_ = 0;
    if (what == 'C') column_ = std::min(columns_ - 1, column_ + count);
    if (what == 'K' || what == 'J') rows_[row_].resize(std::min(rows_[row_].size(), column_));
    if (what == 'J') std::fill(rows_.begin() + static_cast<std::ptrdiff_t>(row_) + 1, rows_.end(), Row());
    if (what == 'L') {
      for (std::size_t i = 0; i < count; ++i) {
        rows_.insert(rows_.begin() + static_cast<std::ptrdiff_t>(row_), Row());
        rows_.pop_back();
      }
    }
  }

  std::size_t character(std::string_view text) {
    if (text.front() == '\r') column_ = 0;
    if (text.front() == '\n') new_line();
    if (text.front() < ' ' && text.front() >= 0) return 1;
    const auto length = decode_utf8(text)->length;
    const auto width = display_width(text.substr(0, length));
    if (column_ + width > columns_) new_line();
    auto& row = rows_[row_];
    row.resize(std::max(row.size(), column_ + width), " ");
    row[column_] = text.substr(0, length);
    if (width == 2) row[column_ + 1] = "";
    column_ += width;
    return length;
  }

  /// As terminals do with "\n" in their usual mode.
  void new_line() {
    column_ = 0;
    if (++row_ < rows_.size()) return;
    --row_;
    history_.push_back(rows_.front());
    rows_.erase(rows_.begin());
    rows_.emplace_back();
  }

  std::size_t columns_;
  std::vector<Row> rows_;
  std::vector<Row> history_;
  std::size_t row_ = 0;
  std::size_t column_ = 0;
};

}  // namespace opshost::test
