#include "host/runtime/terminal/display_width.hpp"

#include <utf8proc.h>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

/// Not the C library's wcwidth: that needs a locale, which minimal systems such as jump hosts lack.
std::size_t columns_of(char32_t value) {
  // The vowels and final consonants of Hangul join the letter before them, which has the width of the whole syllable.
  if ((value >= 0x1160 && value <= 0x11FF) || (value >= 0xD7B0 && value <= 0xD7FF)) return 0;
  const auto code_point = static_cast<utf8proc_int32_t>(value);
  const int columns = utf8proc_charwidth(code_point);
  // utf8proc gives spacing marks, such as Indic vowel signs, no width. Terminals give them a column.
  if (columns == 0 && utf8proc_category(code_point) == UTF8PROC_CATEGORY_MC) return 1;
  return static_cast<std::size_t>(columns);
}

/// Length of the colour sequence at the front; 0: none.
std::size_t color_sequence(std::string_view text) {
  if (!text.starts_with("\x1b[")) return 0;
  const std::size_t end = text.find_first_not_of("0123456789;", 2);
  return end != std::string_view::npos && text[end] == 'm' ? end + 1 : 0;
}

struct Piece {
  std::size_t bytes;
  std::size_t columns;
};

Piece first_piece(std::string_view text) {
  if (const std::size_t bytes = color_sequence(text)) return {bytes, 0};
  const auto code_point = decode_utf8(text);
  return code_point ? Piece{code_point->length, columns_of(code_point->value)} : Piece{1, 1};
}

}  // namespace

std::size_t display_width(std::string_view text) {
  // Most texts are plain ASCII, and tables have many.
  std::size_t columns = 0;
  while (columns < text.size() && text[columns] >= ' ' && text[columns] <= '~') ++columns;
  text.remove_prefix(columns);
  while (!text.empty()) {
    const Piece piece = first_piece(text);
    columns += piece.columns;
    text.remove_prefix(piece.bytes);
  }
  return columns;
}

std::string shorten(std::string_view text, std::size_t columns) {
  if (display_width(text) <= columns) return std::string(text);
  if (columns == 0) return {};
  std::size_t shown_bytes = 0;
  std::size_t shown_columns = 0;
  while (true) {
    const Piece piece = first_piece(text.substr(shown_bytes));
    if (shown_columns + piece.columns > columns - 1) break;
    shown_bytes += piece.bytes;
    shown_columns += piece.columns;
  }
  return std::string(text.substr(0, shown_bytes)) + "\u2026";
}

std::string shorten_middle(std::string_view text, std::size_t columns) {
  std::size_t left = display_width(text);
  if (left <= columns) return std::string(text);
  const std::size_t at_end = columns == 0 ? 0 : (columns - 1) / 2;
  std::string shown = shorten(text, columns - at_end);
  while (!text.empty()) {
    const Piece piece = first_piece(text);
    if (left <= at_end && piece.columns > 0) break;  // a combining mark needs the character before it
    left -= piece.columns;
    text.remove_prefix(piece.bytes);
  }
  return shown.append(text);
}

}  // namespace opshost
