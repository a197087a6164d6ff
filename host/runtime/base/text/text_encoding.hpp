#pragma once
// Turns the bytes of a file into text. All file formats use it.
#include <cstddef>
#include <cstdint>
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

/// What to do with bytes that are not UTF-8. Programs such as ssh and mysql accept any bytes in their comments.
enum class OtherBytes : std::uint8_t { refuse, keep };

/// Converts a file's bytes to UTF-8 without a byte order mark, with lines that end in \n or \r\n. The mark states the
/// encoding (Notepad, Excel and PowerShell write one), and a file without one is UTF-8. A text has no NUL bytes.
/// After a problem, `text` is unspecified.
std::optional<TextProblem> decode_text(std::string& text, OtherBytes other_bytes);

/// True for UTF-8, UTF-16 and UTF-32 with a byte order mark.
bool has_byte_order_mark(std::string_view bytes);

/// For a file that is edited or run without decoding: the problem if it is UTF-16 or UTF-32, or has a NUL byte.
std::optional<TextProblem> raw_text_problem(std::string_view bytes);

/// The first character that looks like a blank or is invisible, but does not separate words: no-break and other wide
/// spaces (from web pages and word processors), zero-width spaces, a byte order mark inside the text. npos: none.
std::size_t find_false_blank(std::string_view text, std::size_t from = 0);

/// "a no-break space (U+00A0) stands here; type an ordinary space instead", for the character at the front of `text`.
std::string false_blank_problem(std::string_view text);

}  // namespace opshost
