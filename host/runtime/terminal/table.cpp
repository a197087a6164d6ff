#include "host/runtime/terminal/table.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <string_view>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/size.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost {

namespace {

constexpr std::size_t kBetweenColumns = 2;
/// As much of a long text as a table shows if other columns need the room.
constexpr std::size_t kComfortable = 40;

bool is_number(std::string_view text) {
  if (text.ends_with('%')) text.remove_suffix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool begins_with_digit = text.find_first_of("0123456789") <= 1;  // from_chars also accepts "inf" and "nan"
  return begins_with_digit && error == std::errc() && end == text.data() + text.size();
}

bool is_quantity(std::string_view text) { return is_number(text) || parse_duration(text) || parse_size(text); }

bool says_nothing(std::string_view text) { return text.empty() || text == "-"; }

bool is_plain(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

/// Sentences and ids are known by their beginning, names of images, files and hosts by both ends.
std::string shortened(std::string_view text, std::size_t width) {
  const std::string safe = redact(text);  // first, because half of a secret would not be recognized
  const bool is_name = !safe.contains(' ');
  const bool is_id = safe.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_name && !is_id ? shorten_middle(safe, width) : shorten(safe, width);
}

}  // namespace

/// Collects lines. Blanks are written only when text follows, so lines have no trailing blanks.
class Table::Lines {
 public:
  explicit Lines(bool color) : color_(color) {}

  void add(std::string_view text, std::size_t columns, std::size_t width, Style style, bool to_the_right) {
    if (columns > width) {
      const auto part = shortened(text, width);
      return add(part, display_width(part), width, style, to_the_right);
    }
    const std::size_t padding = width - columns;
    if (to_the_right) pending_ += padding;
    if (!text.empty()) {
      text_.append(pending_, ' ');
      color_&& style != Style::plain ? text_.append(styled(text, style, true)) : text_.append(text);
      pending_ = 0;
    }
    if (!to_the_right) pending_ += padding;
    pending_ += kBetweenColumns;
  }
  void end_line() {
    text_ += '\n';
    pending_ = 0;
  }
  std::string take() && { return std::move(text_); }

 private:
  bool color_;
  std::string text_;
  std::size_t pending_ = 0;
};

Table::Table(std::vector<Column> columns) : columns_(std::move(columns)), left_out_(columns_.size()) {
  for (const Column& column : columns_) widths_.push_back(display_width(column.title));
}

void Table::add_row(std::vector<Cell> cells) {
  if (cells.size() > columns_.size()) throw std::logic_error("a table's row has more cells than the table has columns");
  Row row;
  row.reserve(columns_.size());
  for (Cell& cell : cells) {
    const bool plain = is_plain(cell.text);
    std::string text = plain ? std::move(cell.text) : printable(cell.text);
    const std::size_t width = plain ? text.size() : display_width(text);
    widths_[row.size()] = std::max(widths_[row.size()], width);
    row.push_back({.text = std::move(text), .width = width, .style = cell.style});
  }
  row.resize(columns_.size());
  rows_.push_back(std::move(row));
}

std::vector<std::size_t> Table::fit(std::size_t width) {
  std::vector<std::size_t> left_out;
  std::vector<std::size_t> wanted = widths_;
  std::size_t room = width;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const std::size_t between = i == 0 ? 0 : kBetweenColumns;
    const std::size_t narrowest = std::min(wanted[i], columns_[i].narrowest);
    if (i > 0 && room < between + narrowest) {
      left_out_[i] = true;
      left_out.push_back(i);
      wanted[i] = widths_[i] = 0;
      continue;
    }
    // One long text must not take the room of all columns behind it.
    widths_[i] = std::min(std::max(narrowest, std::min(wanted[i], kComfortable)), room - between);
    room -= between + widths_[i];
  }
  // The rest of the line goes to the narrowest of the shortened columns, one by one.
  for (; room > 0; --room) {
    std::size_t narrowest = columns_.size();
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      if (widths_[i] < wanted[i] && (narrowest == columns_.size() || widths_[i] < widths_[narrowest])) narrowest = i;
    }
    if (narrowest == columns_.size()) break;
    ++widths_[narrowest];
  }
  return left_out;
}

bool Table::is_right_aligned(std::size_t column) const {
  if (columns_[column].align != Align::automatic) return columns_[column].align == Align::right;
  bool some = false;
  for (const Row& row : rows_) {
    const std::string& text = row[column].text;
    if (says_nothing(text)) continue;
    if (!is_quantity(text)) return false;
    some = true;
  }
  return some;
}

std::string Table::text(bool color) const {
  std::vector<bool> right(columns_.size());
  for (std::size_t i = 0; i < columns_.size(); ++i) right[i] = !left_out_[i] && is_right_aligned(i);
  Lines lines(color);
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const std::string& title = columns_[i].title;
    if (!left_out_[i]) lines.add(title, display_width(title), widths_[i], Style::strong, right[i]);
  }
  lines.end_line();
  for (const Row& row : rows_) {
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      if (!left_out_[i]) lines.add(row[i].text, row[i].width, widths_[i], row[i].style, right[i]);
    }
    lines.end_line();
  }
  return std::move(lines).take();
}

}  // namespace opshost
