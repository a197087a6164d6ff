#include "host/runtime/terminal/screen.hpp"

#include <sys/ioctl.h>
#include <sys/stat.h>

#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/text/color.hpp"

namespace opshost {

std::optional<Screen> screen_of(int descriptor) {
  if (!is_terminal(descriptor)) return std::nullopt;
  Screen screen{.width = terminal_width(descriptor), .color = wants_color(descriptor)};
  winsize size{};
  if (ioctl(descriptor, TIOCGWINSZ, &size) == 0 && size.ws_row > 0) screen.height = size.ws_row;
  return screen;
}

bool are_same_terminal(int one, int other) {
  struct stat first{};
  struct stat second{};
  return is_terminal(one) && fstat(one, &first) == 0 && fstat(other, &second) == 0 && first.st_rdev == second.st_rdev;
}

}  // namespace opshost
