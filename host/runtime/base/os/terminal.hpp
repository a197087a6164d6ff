#pragma once
// Checks for a terminal and its width.
#include <cstddef>

namespace opshost {

bool is_terminal(int descriptor);

/// Columns of the terminal behind `descriptor`; if unknown, $COLUMNS, else 80.
std::size_t terminal_width(int descriptor);

}  // namespace opshost
