#pragma once
// Draws a text while a person edits it: the prompt, the lines, a note below them. Sends only what has changed.
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/text/color.hpp"

namespace opshost {

struct StyledText {
  std::string text;
  Style style = Style::plain;
};

class LineView {
 public:
  struct Size {
    std::size_t columns = 80;
    std::size_t rows = 24;
    bool operator==(const Size&) const = default;
  };
  struct Picture {
    std::vector<StyledText> prompt;
    std::string continuation{};    ///< in front of each further line of the text
    std::vector<StyledText> text;  ///< may have line breaks
    std::size_t cursor = 0;        ///< byte offset in the text
    std::string note{};            ///< a line below the text; empty: none
  };

  explicit LineView(bool color) : color_(color) {}

  /// The bytes that turn what is on the terminal into the picture. If the text has more rows than the terminal, the
  /// rows around the cursor are shown.
  std::string draw(const Picture& picture, Size size);
  /// The bytes that put the cursor on the first row below the text. The next picture begins there.
  std::string leave();
  /// The bytes that remove the picture; the cursor then stands where it began.
  [[nodiscard]] std::string erased() const;
  /// The bytes that draw the picture once more, from the cursor's row on.
  [[nodiscard]] std::string again() const;
  /// True if the last picture had more rows than the terminal.
  [[nodiscard]] bool is_cut() const { return is_cut_; }
  /// Something else was written: the next picture begins in the cursor's row.
  void forget() { *this = LineView(color_); }

 private:
  struct Cell {
    std::string bytes;
    Style style = Style::plain;
    std::size_t columns = 1;
    bool operator==(const Cell&) const = default;
  };
  using Row = std::vector<Cell>;
  struct Position {
    std::size_t row = 0;
    std::size_t column = 0;
  };
  class Layout;

  static std::size_t width_of(const Row& row, std::size_t count);
  void begin_again(std::string& out, Size size);
  void move_to_row(std::string& out, std::size_t row);
  void move_to(std::string& out, Position position);
  void write(std::string& out, const Row& row, std::size_t begin, std::size_t end);
  void update(std::string& out, std::size_t index, const Row& row);

  bool color_;
  Size size_{};
  std::vector<Row> rows_{};  ///< on the terminal
  Position at_{};            ///< of the terminal's cursor, from the first row on
  std::size_t first_ = 0;    ///< the first row of the text that is shown
  bool is_cut_ = false;
};

}  // namespace opshost
