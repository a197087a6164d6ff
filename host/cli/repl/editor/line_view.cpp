#include "host/cli/repl/editor/line_view.hpp"

#include <algorithm>
#include <optional>

#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost {

namespace {

constexpr std::size_t kTab = 8;

/// ESC [ count letter: a movement of the cursor.
std::string movement(std::size_t count, char letter) { return "\x1b[" + std::to_string(count) + letter; }

}  // namespace

/// Breaks text into rows of the terminal.
class LineView::Layout {
 public:
  explicit Layout(std::size_t columns) : columns_(columns) {}

  /// Adds text without line breaks.
  void put(std::string_view text, Style style) {
    while (!text.empty()) {
      const auto character = decode_utf8(text);
      if (text.front() == '\t') {
        do {
          add(" ", 1, style);
        } while (column_ % kTab != 0 && column_ < columns_);
        text.remove_prefix(1);
      } else if (character && is_printable(character->value)) {
        const auto bytes = text.substr(0, character->length);
        add(bytes, display_width(bytes), style);
        text.remove_prefix(bytes.size());
      } else {
        std::string escaped;
        text.remove_prefix(append_printable(escaped, text));
        for (const char letter : escaped) add({&letter, 1}, 1, style);
      }
    }
  }
  void break_row() {
    rows_.emplace_back();
    column_ = 0;
  }
  /// The place of the next character. At the end of a full row this is the next row: a cursor cannot stand behind the
  /// last column.
  Position next() {
    if (column_ >= columns_) break_row();
    return {rows_.size() - 1, column_};
  }
  [[nodiscard]] const std::vector<Row>& rows() const { return rows_; }

 private:
  void add(std::string_view bytes, std::size_t columns, Style style) {
    if (columns == 0 && !rows_.back().empty()) {  // a combining mark
      rows_.back().back().bytes += bytes;
      return;
    }
    if (column_ + columns > columns_) break_row();
    rows_.back().push_back({.bytes = std::string(bytes), .style = style, .columns = columns});
    column_ += columns;
  }

  std::size_t columns_;
  std::size_t column_ = 0;
  std::vector<Row> rows_{1};
};

std::size_t LineView::width_of(const Row& row, std::size_t count) {
  std::size_t width = 0;
  for (std::size_t i = 0; i < count; ++i) width += row[i].columns;
  return width;
}

std::string LineView::draw(const Picture& picture, Size size) {
  size = {std::max<std::size_t>(size.columns, 2), std::max<std::size_t>(size.rows, 1)};
  std::string out;
  if (!(size == size_)) begin_again(out, size);

  Layout layout(size.columns);
  for (const auto& part : picture.prompt) layout.put(part.text, part.style);
  std::optional<Position> cursor;
  std::size_t offset = 0;
  for (const auto& part : picture.text) {
    for (std::string_view rest = part.text; !rest.empty();) {
      if (!cursor && offset >= picture.cursor) cursor = layout.next();
      std::size_t length = 1;
      if (rest.front() == '\n') {
        layout.break_row();
        layout.put(picture.continuation, Style::faint);
      } else {
        length = std::min(rest.find('\n'), rest.size());
        if (!cursor) length = std::min(length, picture.cursor - offset);
        layout.put(rest.substr(0, length), part.style);
      }
      offset += length;
      rest.remove_prefix(length);
    }
  }
  if (!cursor) cursor = layout.next();

  const auto& rows = layout.rows();
  const std::size_t most = std::max<std::size_t>(size.rows - (picture.note.empty() ? 0 : 1), 1);
  const std::size_t shown = std::min(rows.size(), most);
  is_cut_ = shown < rows.size();
  first_ = std::min(first_, cursor->row);
  if (cursor->row >= first_ + shown) first_ = cursor->row - shown + 1;
  first_ = std::min(first_, rows.size() - shown);

  std::size_t used = 0;
  for (; used < shown; ++used) update(out, used, rows[first_ + used]);
  if (!picture.note.empty()) {
    Layout note(size.columns);
    note.put(shorten(picture.note, size.columns - 1), Style::faint);
    update(out, used++, note.rows().front());
  }
  if (rows_.size() > used) {
    move_to(out, {used, 0});
    out += "\x1b[J";
    rows_.resize(used);
  }
  move_to(out, {cursor->row - first_, cursor->column});
  return out;
}

// Terminals wrap the shown rows anew when they become narrower, so the first row may be further up.
void LineView::begin_again(std::string& out, Size size) {
  if (!rows_.empty()) {
    std::size_t up = at_.column / size.columns;
    for (std::size_t i = 0; i < at_.row; ++i) {
      const std::size_t width = width_of(rows_[i], rows_[i].size());
      up += std::max<std::size_t>((width + size.columns - 1) / size.columns, 1);
    }
    if (up > 0) out += movement(up, 'A');
    out += "\r\x1b[J";
  }
  forget();
  size_ = size;
}

void LineView::move_to_row(std::string& out, std::size_t row) {
  if (row < at_.row) out += movement(at_.row - row, 'A');
  if (row > at_.row) out += movement(row - at_.row, 'B');
  at_.row = row;
}

void LineView::move_to(std::string& out, Position position) {
  move_to_row(out, position.row);
  // Behind a full row, terminals differ in where the cursor is.
  const bool is_unsure = at_.column >= size_.columns;
  if (position.column == 0 && at_.column != 0) {
    out += '\r';
  } else if (is_unsure) {
    out += '\r' + movement(position.column, 'C');
  } else if (position.column < at_.column) {
    out += movement(at_.column - position.column, 'D');
  } else if (position.column > at_.column) {
    out += movement(position.column - at_.column, 'C');
  }
  at_ = position;
}

void LineView::write(std::string& out, const Row& row, std::size_t begin, std::size_t end) {
  std::string run;
  for (std::size_t i = begin; i < end; ++i) {
    run += row[i].bytes;
    at_.column += row[i].columns;
    if (i + 1 == end || row[i + 1].style != row[i].style) {
      out += styled(run, row[i].style, color_);
      run.clear();
    }
  }
}

void LineView::update(std::string& out, std::size_t index, const Row& row) {
  if (index == rows_.size()) {
    if (index > 0) {
      move_to_row(out, index - 1);
      out += '\n';  // the terminal goes to the first column, too
    }
    at_ = {index, 0};
    rows_.emplace_back();
  }
  Row& old = rows_[index];
  const auto differs = std::mismatch(old.begin(), old.end(), row.begin(), row.end());
  const auto begin = static_cast<std::size_t>(differs.second - row.begin());
  if (begin == old.size() && begin == row.size()) return;
  std::size_t end = row.size();
  const std::size_t width = width_of(row, row.size());
  const std::size_t old_width = width_of(old, old.size());
  if (width == old_width) {
    for (std::size_t old_end = old.size(); end > begin && old_end > begin && old[old_end - 1] == row[end - 1]; --end)
      --old_end;
  }
  move_to(out, {index, width_of(row, begin)});
  write(out, row, begin, end);
  if (old_width > width) out += "\x1b[K";
  old = row;
}

std::string LineView::erased() const {
  if (rows_.empty()) return {};
  return (at_.row > 0 ? movement(at_.row, 'A') : "") + "\r\x1b[J";
}

std::string LineView::again() const {
  LineView anew(color_);
  anew.size_ = size_;
  std::string out;
  for (std::size_t i = 0; i < rows_.size(); ++i) anew.update(out, i, rows_[i]);
  anew.move_to(out, at_);
  return out;
}

std::string LineView::leave() {
  std::string out;
  if (!rows_.empty()) move_to_row(out, rows_.size() - 1);
  out += '\n';
  forget();
  return out;
}

}  // namespace opshost
