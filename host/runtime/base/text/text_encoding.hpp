#pragma once
// Decodes text files: byte order marks, UTF-16, UTF-32, old line ends. All file formats use it.
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/text/text_place.hpp"

namespace opshost {

/// The byte order mark of UTF-8, for readers that keep a file's bytes as they are.
inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

struct TextProblem {
  TextPlace place;
  std::string text;  ///< the problem and its fix, without the place
};

/// Converts a file's bytes to UTF-8 without a byte order mark, with lines that end in \n or \r\n. The byte order mark
/// decides the encoding (Notepad, Excel and PowerShell write one). Without a mark only the lone \r of old Macs is
/// converted. Returns a problem, and leaves `text` unchanged, for UTF-16 that has no mark or is damaged.
std::optional<TextProblem> decode_text(std::string& text);

/// True for UTF-8, UTF-16 and UTF-32 with a byte order mark.
bool has_byte_order_mark(std::string_view bytes);

/// True for UTF-16 and UTF-32, with or without a mark. UTF-8 must not be appended to such a file.
bool is_wide_text(std::string_view bytes);

/// The first character that looks like a blank or is invisible, but does not separate words: no-break and other wide
/// spaces (from web pages and word processors), zero-width spaces, a byte order mark inside the text. npos: none.
std::size_t find_false_blank(std::string_view text, std::size_t from = 0);

/// "a no-break space (U+00A0) stands here; type an ordinary space instead", for the character at the front of `text`.
std::string false_blank_problem(std::string_view text);

}  // namespace opshost
