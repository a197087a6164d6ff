#pragma once
// Decodes untrusted UTF-8.
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace opshost {

struct CodePoint {
  char32_t value = 0;
  std::size_t length = 0;  ///< bytes it takes in the text
};

/// The code point at the front. nullopt: empty text or malformed UTF-8, including overlong forms and surrogates.
std::optional<CodePoint> decode_utf8(std::string_view text);

/// The offset of the first byte that decode_utf8 does not accept; npos: none.
std::size_t find_ill_formed(std::string_view text);
inline bool is_utf8(std::string_view text) { return find_ill_formed(text) == std::string_view::npos; }

/// Appends `code_point`; an invalid one (a surrogate, beyond U+10FFFF) becomes U+FFFD.
void append_utf8(std::string& text, char32_t code_point);

/// False for characters that move the cursor, or hide or reorder text: control, bidirectional, zero-width and tag
/// characters.
bool is_printable(char32_t code_point);

/// Appends the character at the front of `from`, escaped if it is not printable (\n, \x1b, \xc2\x9b). Returns its
/// length in `from`, in bytes. `from` must not be empty.
std::size_t append_printable(std::string& text, std::string_view from);

/// The text as one line that is safe for a terminal: non-printable characters are escaped.
std::string printable(std::string_view text);

}  // namespace opshost
