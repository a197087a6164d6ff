#pragma once
// The terminal that output is written to.
#include <cstddef>
#include <optional>

namespace opshost {

struct Screen {
  std::size_t width = 80;
  std::size_t height = 24;
  bool color = false;
};

/// nullopt: the descriptor is not a terminal, so its reader gets the format for programs.
std::optional<Screen> screen_of(int descriptor);

bool are_same_terminal(int one, int other);

}  // namespace opshost
