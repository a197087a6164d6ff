#include "host/runtime/base/text/utf8.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include "host/runtime/base/digest.hpp"

namespace opshost {

namespace {

constexpr utf8proc_int32_t kReplacement = 0xFFFD;
constexpr char32_t kLast = 0x10FFFF;

struct Range {
  char32_t first;
  char32_t last;
};

/// Sorted. Unicode 15: Cc, invisible Cf, line and paragraph separators, interlinear marks, tags.
constexpr std::array<Range, 13> kUnprintable{{{0x0000, 0x001F},
                                              {0x007F, 0x009F},
                                              {0x00AD, 0x00AD},
                                              {0x061C, 0x061C},
                                              {0x180E, 0x180E},
                                              {0x200B, 0x200F},
                                              {0x2028, 0x202E},
                                              {0x2060, 0x206F},
                                              {0xD800, 0xDFFF},
                                              {0xFEFF, 0xFEFF},
                                              {0xFFF9, 0xFFFB},
                                              {0xFFFE, 0xFFFF},
                                              {0xE0000, 0xE0FFF}}};

}  // namespace

std::optional<CodePoint> decode_utf8(std::string_view text) {
  utf8proc_int32_t value = 0;
  const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());  // utf8proc's type for bytes
  const auto length = utf8proc_iterate(bytes, std::ssize(text), &value);
  if (length <= 0) return std::nullopt;
  return CodePoint{static_cast<char32_t>(value), static_cast<std::size_t>(length)};
}

void append_utf8(std::string& text, char32_t code_point) {
  const auto value = static_cast<utf8proc_int32_t>(code_point);
  std::array<utf8proc_uint8_t, 4> bytes{};
  const auto length = utf8proc_encode_char(utf8proc_codepoint_valid(value) ? value : kReplacement, bytes.data());
  text.append(bytes.begin(), bytes.begin() + length);
}

bool is_printable(char32_t code_point) {
  if (code_point > kLast) return false;
  const auto range = std::lower_bound(kUnprintable.begin(), kUnprintable.end(), code_point,
                                      [](const Range& r, char32_t value) { return r.last < value; });
  return range == kUnprintable.end() || code_point < range->first;
}

std::size_t append_printable(std::string& text, std::string_view from) {
  constexpr std::string_view kControls = "\n\r\t";
  constexpr std::string_view kLetters = "nrt";
  if (const auto control = kControls.find(from.front()); control != std::string_view::npos) {
    text.append("\\").append(1, kLetters[control]);
    return 1;
  }
  const auto code_point = decode_utf8(from);
  const std::size_t length = code_point ? code_point->length : 1;
  if (code_point && is_printable(code_point->value)) {
    text.append(from.substr(0, length));
  } else {
    for (std::size_t i = 0; i < length; ++i) text += "\\x" + to_hex(from.substr(i, 1));
  }
  return length;
}

std::size_t find_ill_formed(std::string_view text) {
  constexpr std::uint64_t kHighestBits = 0x8080808080808080U;
  std::size_t offset = 0;
  while (offset < text.size()) {
    // Nearly all text is ASCII, so check eight bytes at once.
    std::uint64_t eight = kHighestBits;
    if (offset + sizeof eight <= text.size()) std::memcpy(&eight, text.data() + offset, sizeof eight);
    if ((eight & kHighestBits) == 0) {
      offset += sizeof eight;
    } else if (static_cast<unsigned char>(text[offset]) < 0x80U) {
      ++offset;
    } else if (const auto character = decode_utf8(text.substr(offset))) {
      offset += character->length;
    } else {
      return offset;
    }
  }
  return std::string_view::npos;
}

std::string printable(std::string_view text) {
  std::string safe;
  safe.reserve(text.size());
  while (!text.empty()) text.remove_prefix(append_printable(safe, text));
  return safe;
}

}  // namespace opshost
