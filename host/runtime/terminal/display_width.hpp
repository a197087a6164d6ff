#pragma once
// The width of texts on a terminal.
#include <cstddef>
#include <string>
#include <string_view>

namespace opshost {

/// Width of one line in columns. East Asian characters and emoji take two, combining marks none, each byte that is not
/// UTF-8 one. Colour sequences (ESC [ ... m) take none.
std::size_t display_width(std::string_view text);

/// Shortens a text to `columns`, with "…" at the end. It must not contain colour sequences.
std::string shorten(std::string_view text, std::size_t columns);

/// The same with "…" in the middle, for names of images, files and hosts: they also differ at their ends.
std::string shorten_middle(std::string_view text, std::size_t columns);

}  // namespace opshost
