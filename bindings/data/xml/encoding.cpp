#include "bindings/data/xml/encoding.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

/// Prefixes of the encodings in which the bytes of < > & and of quotes are never part of another character.
constexpr std::array<std::string_view, 11> kAsciiSupersets{
    "iso-8859-", "iso8859", "windows-125", "cp125", "koi8-", "gbk", "gb2312", "gb18030", "big5", "euc-", "shift_jis"};

bool is_beyond_ascii(char c) { return static_cast<unsigned char>(c) >= 0x80; }

/// Empty: none. expat checks the syntax of the declaration later.
std::string_view declared_encoding(std::string_view text) {
  if (!text.starts_with("<?xml") || !is_blank(text.substr(5, 1))) return {};
  const auto declaration = text.substr(0, text.find("?>"));
  const std::size_t quote = declaration.find_first_of("\"'", declaration.find("encoding"));
  if (quote == std::string_view::npos) return {};
  const auto rest = declaration.substr(quote + 1);
  return rest.substr(0, rest.find(declaration[quote]));
}

}  // namespace

bool is_ascii_text(std::string_view text) { return std::ranges::none_of(text, is_beyond_ascii); }

Encoding encoding_of(const Source& source) {
  const std::string name = printable(declared_encoding(source.text).substr(0, 40));
  const std::string lower = lower_case(name);
  if (lower.empty() || lower == "utf-8" || lower == "utf8") return {};
  if (lower == "iso-8859-1" || lower == "latin1") return {.kind = Encoding::Kind::latin1, .name = name};
  if (lower == "us-ascii" || lower == "ascii") {
    const auto* bad = std::ranges::find_if(source.text, is_beyond_ascii);
    if (bad == source.text.end()) return {.kind = Encoding::Kind::latin1, .name = name};
    throw source.error("data.syntax", static_cast<std::size_t>(bad - source.text.begin()),
                       "this byte is not " + name + ", which the text declares; declare the encoding that it has");
  }
  if (std::ranges::any_of(kAsciiSupersets, [&](std::string_view prefix) { return lower.starts_with(prefix); })) {
    return {.kind = Encoding::Kind::undecoded, .name = name};
  }
  throw source.error("data.syntax", 0,
                     "the text says that its encoding is " + name +
                         "; save it as UTF-8 and write encoding=\"UTF-8\" here to change it in place");
}

}  // namespace opshost::data::xml
