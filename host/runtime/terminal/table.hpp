#pragma once
// Tables with aligned columns.
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "host/runtime/base/text/color.hpp"

namespace opshost {

class Table {
 public:
  static constexpr std::size_t kWhole = std::numeric_limits<std::size_t>::max();

  enum class Align : std::uint8_t {
    automatic,  ///< right if all cells are numbers, durations, sizes or percentages, else left
    left,
    right,
  };
  struct Column {
    std::string title;
    Align align = Align::automatic;
    std::size_t narrowest = kWhole;  ///< to this width fit() may shorten the cells; kWhole: to none
  };
  struct Cell {
    Cell(std::string cell_text, Style cell_style = Style::plain) : text(std::move(cell_text)), style(cell_style) {}
    Cell(const char* cell_text, Style cell_style = Style::plain) : text(cell_text), style(cell_style) {}

    std::string text;  ///< any text; non-printable characters are escaped
    Style style;
  };

  explicit Table(std::vector<Column> columns);

  /// Missing cells stay empty. More cells than columns throw std::logic_error.
  void add_row(std::vector<Cell> cells);
  [[nodiscard]] bool empty() const { return rows_.empty(); }

  /// Shortens cells until the lines are at most `width` long. A column that has no room even so is left out; the first
  /// one stays. Returns the positions of those left out.
  std::vector<std::size_t> fit(std::size_t width);

  /// The titles and rows, each with a line break. Columns are separated by two blanks; lines have no trailing blanks.
  [[nodiscard]] std::string text(bool color) const;

 private:
  struct Shown {
    std::string text;
    std::size_t width;
    Style style;
  };
  using Row = std::vector<Shown>;
  class Lines;

  [[nodiscard]] bool is_right_aligned(std::size_t column) const;

  std::vector<Column> columns_;
  std::vector<Row> rows_;
  std::vector<std::size_t> widths_;  ///< of the columns as they are shown
  std::vector<bool> left_out_;
};

}  // namespace opshost
