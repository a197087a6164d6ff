#include "host/cli/progress/redraw.hpp"

#include <algorithm>

#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::progress {

namespace {

constexpr std::string_view kClearLine = "\x1b[K";
constexpr std::string_view kClearBelow = "\x1b[J";

std::string move(std::size_t count, char direction) {
  return count == 0 ? std::string() : "\x1b[" + std::to_string(count) + direction;
}

/// The rows that a line takes on any terminal; 0: terminals may differ, or the line moves the cursor. They differ in
/// the width of characters beyond ASCII, but give none more than two columns.
std::size_t certain_rows(std::string_view line, std::size_t columns) {
  std::size_t widest = 0;
  bool is_ascii = true;
  while (!line.empty()) {
    const auto character = decode_utf8(line);
    if (!character || !is_printable(character->value)) return 0;
    is_ascii = is_ascii && character->length == 1;
    widest += std::min<std::size_t>(character->length, 2);
    line.remove_prefix(character->length);
  }
  if (widest <= columns) return 1;
  return is_ascii && columns > 0 ? (widest + columns - 1) / columns : 0;
}

/// The rows that whole lines take; 0: more than `most`, or it is not certain.
std::size_t plain_rows(std::string_view text, std::size_t columns, std::size_t most) {
  std::size_t rows = 0;
  while (!text.empty()) {
    const auto end = text.find('\n');
    const auto own = end == std::string_view::npos ? 0 : certain_rows(text.substr(0, end), columns);
    rows += own;
    if (own == 0 || rows > most) return 0;
    text.remove_prefix(end + 1);
  }
  return rows;
}

/// Length of the common beginning that needs no new drawing. Terminals differ in the width of some characters beyond
/// ASCII. So behind those it ends in the middle of blanks, where two columns more or less overwrite nothing. It never
/// ends within a colour.
std::size_t same_beginning(std::string_view before, std::string_view after) {
  constexpr std::string_view kGap = "    ";
  const auto differs = std::mismatch(before.begin(), before.end(), after.begin(), after.end()).second;
  const auto same = after.substr(0, static_cast<std::size_t>(differs - after.begin()));
  const auto other = std::find_if(same.begin(), same.end(), [](char c) { return c < ' ' || c > '~'; });
  const auto ascii = static_cast<std::size_t>(other - same.begin());
  const auto gap = same.rfind(kGap);
  if (gap == std::string_view::npos || gap < ascii) return ascii;
  const auto color = same.rfind('\x1b', gap);
  const bool is_plain = color == std::string_view::npos || same.substr(color).starts_with("\x1b[0m");
  return is_plain ? gap + kGap.size() / 2 : ascii;
}

/// Draws the line at the cursor over the old one.
std::string changed_line(std::string_view before, std::string_view after) {
  constexpr std::size_t kLeast = 6;  // less is not worth the sequence that moves the cursor
  auto same = same_beginning(before, after);
  if (same < kLeast) same = 0;
  return move(display_width(after.substr(0, same)), 'C').append(after.substr(same)).append(kClearLine) + "\r";
}

/// The changes between two drawings of the same width.
std::string changes(const std::vector<std::string>& before, const std::vector<std::string>& after) {
  std::string out;
  std::size_t at = before.size();  // the cursor's line
  const auto go = [&out, &at](std::size_t line) {
    out += line < at ? move(at - line, 'A') : move(line - at, 'B');
    at = line;
  };
  const auto common = std::min(before.size(), after.size());
  for (std::size_t i = 0; i < common; ++i) {
    if (before[i] == after[i]) continue;
    go(i);
    out += changed_line(before[i], after[i]);
  }
  if (after.size() < before.size()) {
    go(after.size());
    out += kClearBelow;
  }
  if (after.size() > before.size()) go(before.size());
  for (std::size_t i = before.size(); i < after.size(); ++i, ++at) {
    out.append(after[i]).append(kClearLine).append("\r\n");
  }
  go(after.size());
  return out;
}

/// Hides the cursor while it moves. It may have left the first column, because the terminal echoes what is typed.
std::string without_cursor(const std::string& out) { return out.empty() ? out : "\x1b[?25l\r" + out + "\x1b[?25h"; }

}  // namespace

bool starts_new_page(const Drawn& before, const Screen& screen) {
  return screen.width < before.columns &&
         std::any_of(
             before.lines.begin(), before.lines.end(),
             [&screen](const std::string& line) { return display_width(line) > screen.width; });
}

std::string redraw(const Drawn& before, const Drawn& after, std::string_view text, const Screen& screen) {
  if (before.lines.empty()) return without_cursor(std::string(text) + changes({}, after.lines));
  if (starts_new_page(before, screen)) {
    return without_cursor(move(screen.height, 'B') + std::string(screen.height, '\n') + "\x1b[H" + std::string(text) +
                          changes({}, after.lines));
  }
  const auto height = before.lines.size();
  // In a lower window the first lines have scrolled out.
  const bool is_there = height < screen.height && !before.disturbed;
  if (text.empty() && is_there) return without_cursor(changes(before.lines, after.lines));
  const auto room = screen.height - std::min(screen.height, height + 1);
  if (const auto count = is_there ? plain_rows(text, screen.width, room) : 0; count > 0) {
    // Make room below, then shift the drawn lines down into it: they need not be sent again.
    auto out = std::string(count, '\n') + move(count + height, 'A') + move(count, 'L') + "\r";
    for (const char c : text) out += c == '\n' ? std::string("\r\n") : std::string(1, c);
    return without_cursor(out + move(height, 'B') + changes(before.lines, after.lines));
  }
  const auto rows = std::min(height, screen.height - std::min<std::size_t>(screen.height, 1));
  return without_cursor(move(rows, 'A') + "\r" + std::string(kClearBelow) + std::string(text) +
                        changes({}, after.lines));
}

}  // namespace opshost::progress
