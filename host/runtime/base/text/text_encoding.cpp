#include "host/runtime/base/text/text_encoding.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

struct Encoding {
  std::string_view mark;
  const char* name;
  std::size_t unit;  ///< bytes
  bool is_big_endian;
};

using namespace std::string_view_literals;

/// The order matters: the mark of UTF-32 begins with the mark of UTF-16.
constexpr std::array<Encoding, 5> kEncodings{{{kUtf8Mark, "UTF-8", 1, false},
                                              {"\xFF\xFE\0\0"sv, "UTF-32", 4, false},
                                              {"\0\0\xFE\xFF"sv, "UTF-32", 4, true},
                                              {"\xFF\xFE"sv, "UTF-16", 2, false},
                                              {"\xFE\xFF"sv, "UTF-16", 2, true}}};

const Encoding* marked_encoding(std::string_view bytes) {
  const auto* found = std::find_if(kEncodings.begin(), kEncodings.end(),
                                   [&](const Encoding& encoding) { return bytes.starts_with(encoding.mark); });
  return found == kEncodings.end() ? nullptr : found;
}

/// Detects UTF-16 by its zero bytes: all formats read here begin with ASCII characters.
bool is_unmarked_utf16(std::string_view bytes) {
  if (bytes.size() < 4) return false;
  const auto is_ascii_pair = [&](std::size_t letter, std::size_t zero) {
    return bytes[letter] != 0 && bytes[letter + 2] != 0 && bytes[zero] == 0 && bytes[zero + 2] == 0;
  };
  return is_ascii_pair(0, 1) || is_ascii_pair(1, 0);
}

class WideText {
 public:
  WideText(std::string_view bytes, const Encoding& encoding)
      : bytes_(bytes.substr(encoding.mark.size())), encoding_(encoding) {}

  /// False: the input is damaged after the part that is now in `text`.
  bool decode(std::string& text) {
    while (!bytes_.empty()) {
      if (bytes_.size() < encoding_.unit) return false;
      char32_t value = unit();
      if (encoding_.unit == 2 && value >= 0xD800 && value <= 0xDBFF) {
        const char32_t second = bytes_.size() < 2 ? 0 : unit();
        if (second < 0xDC00 || second > 0xDFFF) return false;
        value = 0x10000 + ((value - 0xD800) << 10U) + (second - 0xDC00);
      } else if (value > 0x10FFFF || (value >= 0xD800 && value <= 0xDFFF)) {
        return false;
      }
      append_utf8(text, value);
    }
    return true;
  }

 private:
  char32_t unit() {
    char32_t value = 0;
    for (std::size_t i = 0; i < encoding_.unit; ++i) {
      const std::size_t at = encoding_.is_big_endian ? i : encoding_.unit - 1 - i;
      value = (value << 8U) | static_cast<unsigned char>(bytes_[at]);
    }
    bytes_.remove_prefix(encoding_.unit);
    return value;
  }

  std::string_view bytes_;
  const Encoding& encoding_;
};

struct FalseBlank {
  char32_t first;
  char32_t last;
  const char* name;
};

constexpr std::array<FalseBlank, 9> kFalseBlanks{{{0x00A0, 0x00A0, "a no-break space"},
                                                  {0x1680, 0x1680, "a special space"},
                                                  {0x2000, 0x200A, "a special space"},
                                                  {0x200B, 0x200D, "an invisible character"},
                                                  {0x202F, 0x202F, "a no-break space"},
                                                  {0x205F, 0x205F, "a special space"},
                                                  {0x2060, 0x2060, "an invisible character"},
                                                  {0x3000, 0x3000, "a wide space"},
                                                  {0xFEFF, 0xFEFF, "a byte order mark"}}};

const FalseBlank* false_blank(char32_t value) {
  const auto* found = std::find_if(kFalseBlanks.begin(), kFalseBlanks.end(),
                                   [&](const FalseBlank& one) { return value >= one.first && value <= one.last; });
  return found == kFalseBlanks.end() ? nullptr : found;
}

bool is_ascii(char byte) { return static_cast<unsigned char>(byte) < 0x80; }

}  // namespace

std::optional<TextProblem> decode_text(std::string& text) {
  const Encoding* encoding = marked_encoding(text);
  if (encoding == nullptr && is_unmarked_utf16(text)) {
    return TextProblem{.place = {}, .text = "the text is UTF-16 without a byte order mark; save it as UTF-8"};
  }
  if (encoding != nullptr && encoding->unit == 1) {
    text.erase(0, encoding->mark.size());
  } else if (encoding != nullptr) {
    std::string decoded;
    if (!WideText(text, *encoding).decode(decoded)) {
      return TextProblem{.place = text_place(decoded, decoded.size()),
                         .text = "the byte order mark says " + std::string(encoding->name) +
                                 ", but the text is damaged here; save it as UTF-8"};
    }
    text = std::move(decoded);
  }
  if (text.find('\n') == std::string::npos) std::replace(text.begin(), text.end(), '\r', '\n');
  return std::nullopt;
}

bool has_byte_order_mark(std::string_view bytes) { return marked_encoding(bytes) != nullptr; }

bool is_wide_text(std::string_view bytes) {
  const Encoding* encoding = marked_encoding(bytes);
  return encoding == nullptr ? is_unmarked_utf16(bytes) : encoding->unit > 1;
}

std::size_t find_false_blank(std::string_view text, std::size_t from) {
  for (std::size_t at = from; at < text.size();) {
    const auto code_point = is_ascii(text[at]) ? std::nullopt : decode_utf8(text.substr(at));
    if (code_point && false_blank(code_point->value) != nullptr) return at;
    at += code_point ? code_point->length : 1;
  }
  return std::string_view::npos;
}

std::string false_blank_problem(std::string_view text) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  const auto code_point = decode_utf8(text);
  const FalseBlank* blank = code_point ? false_blank(code_point->value) : nullptr;
  if (blank == nullptr) return "an ordinary space is expected here";
  std::string number;
  for (const unsigned shift : {12U, 8U, 4U, 0U}) number += kHex[(code_point->value >> shift) & 0xFU];
  const bool is_seen = code_point->value != 0xFEFF && !(code_point->value >= 0x200B && code_point->value <= 0x200D) &&
                       code_point->value != 0x2060;
  return std::string(blank->name) + " (U+" + number + ") stands here; " +
         (is_seen ? "type an ordinary space instead" : "delete it");
}

}  // namespace opshost
