#pragma once
// Unescaped views of a text, with the original place of each byte. Redaction searches these views, so it finds a secret
// however its characters were escaped.
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace opshost {

/// Bytes [begin, end) of the original text.
struct TextRange {
  std::size_t begin = 0;
  std::size_t end = 0;
};

struct TextView {
  std::string text;
  std::vector<TextRange> origin;  ///< one for each byte of `text`; empty: `text` is the original
  bool changed = false;           ///< the text had an escape

  /// Where the bytes [begin, end) of `text` came from; `begin` < `end`.
  [[nodiscard]] TextRange original(std::size_t begin, std::size_t end) const {
    if (origin.empty()) return {begin, end};
    return {origin[begin].begin, origin[end - 1].end};
  }
};

/// JSON's, Lua's and Python's backslashes (\n \" \/ \u00e9 \xe9) and the shell's '\''.
TextView undo_backslashes(const TextView& view);

/// Entities of XML and HTML: &amp; &#39; &#x27;.
TextView undo_entities(const TextView& view);

/// %2F; with `plus_is_space` also "+", as forms write it.
TextView undo_percent(const TextView& view, bool plus_is_space);

/// Doubled quotes of SQL, YAML and CSV: '' and "".
TextView undo_doubled_quotes(const TextView& view);

/// Removes line breaks and the indentation after them, for wrapped base64.
TextView undo_line_breaks(const TextView& view);

}  // namespace opshost
