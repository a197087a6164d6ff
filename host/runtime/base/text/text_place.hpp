#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace opshost {

/// A position in a text as editors count it: from 1, columns in UTF-8 characters.
struct TextPlace {
  std::size_t line = 1;
  std::size_t column = 1;
};

/// The place of the byte at `offset`; the end of the text if `offset` is beyond it.
TextPlace text_place(std::string_view text, std::size_t offset);

/// "hosts.yml:3:14", or "line 3, column 14" without a file.
std::string place_text(const std::string& file, TextPlace place);

}  // namespace opshost
