#pragma once
// Text styles for the terminal.
#include <cstdint>
#include <string>
#include <string_view>

namespace opshost {

enum class Style : std::uint8_t {
  plain,
  strong,   ///< headings
  faint,    ///< less important
  good,     ///< done
  warning,  ///< needs attention
  bad,      ///< failed
};

/// True for a terminal, unless colour is switched off: NO_COLOR is set, or TERM is unset or "dumb".
bool wants_color(int descriptor);

/// The text in that style; unchanged if `color` is false.
std::string styled(std::string_view text, Style style, bool color);

}  // namespace opshost
