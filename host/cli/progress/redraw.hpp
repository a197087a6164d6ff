#pragma once
// Redraws the lines at the bottom of a terminal and sends only what changed. Pure functions.
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/terminal/screen.hpp"

namespace opshost::progress {

/// What is drawn. The cursor stands below the last line, in the first column.
struct Drawn {
  std::vector<std::string> lines{};  ///< each narrower than the terminal
  std::size_t columns = 80;          ///< the terminal's width when they were drawn
  bool disturbed = false;            ///< something was typed, so the lines may stand higher by now
};

/// The bytes that turn `before` into `after` on a terminal of this size, with `text` above it: whole lines, each with
/// its line break. Empty: nothing changed.
///
/// After somebody typed, the old lines are cleared and drawn again. Each Enter leaves the first of them standing above,
/// so let it be an empty one.
///
/// Where starts_new_page() is true, all that is on the screen goes into the scrollback first. So `text` should begin
/// with the last lines that stood above.
std::string redraw(const Drawn& before, const Drawn& after, std::string_view text, const Screen& screen);

/// True if the terminal is too narrow now for lines that it has. Some terminals wrap them anew, others cut them off, so
/// nobody can tell how many rows they take and where other text begins.
bool starts_new_page(const Drawn& before, const Screen& screen);

}  // namespace opshost::progress
