#include "bindings/data/yaml/long_lines.hpp"

#include <algorithm>

#include "bindings/data/in_place.hpp"
#include "bindings/data/limits.hpp"

namespace opshost::data::yaml {

namespace {

/// Far above the nesting that a document may have, because the line may be a part of a text.
constexpr std::size_t kMostOpenBrackets = 500;
constexpr std::size_t kMostOpenInText = 100'000;

/// Offset of the quote that closes the one at `at`, or the end of the line.
std::size_t closing_quote(std::string_view line, std::size_t at) {
  const char quote = line[at];
  for (++at; at < line.size() && line[at] != quote; ++at) {
    if (quote == '"' && line[at] == '\\') ++at;
  }
  return at;
}

/// `open_in_text` counts the open brackets of all lines so far.
void check_line(const Source& source, std::size_t begin, std::string_view line, std::size_t& open_in_text) {
  std::size_t open = 0;
  std::size_t commas = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    if (c == '"' || c == '\'') {
      if (at == 0 || std::string_view(" \t[{,:").contains(line[at - 1])) at = closing_quote(line, at);
    } else if (c == ']' || c == '}') {
      open -= std::min<std::size_t>(open, 1);
      open_in_text -= std::min<std::size_t>(open_in_text, 1);
    } else if ((c == '[' || c == '{') && ++open_in_text > kMostOpenInText) {
      throw source.error("data.limit", begin + at,
                         "there are more than " + std::to_string(kMostOpenInText) + " open brackets");
    } else if ((c == '[' || c == '{') && ++open > kMostOpenBrackets) {
      throw source.error("data.limit", begin + at,
                         "this line has more than " + std::to_string(kMostOpenBrackets) + " open brackets");
    } else if (c == ',' && open > 0 && ++commas > kMostParts) {
      throw source.error("data.limit", begin + at, "there are more than " + std::to_string(kMostParts) + " values");
    }
  }
}

}  // namespace

void check_long_lines(std::string_view text, const std::string& file) {
  const Source source{.text = text, .file = file};
  std::size_t open = 0;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = next_line(text, begin);
    check_line(source, begin, text.substr(begin, end - begin), open);
    begin = end;
  }
}

}  // namespace opshost::data::yaml
