#include "host/runtime/base/text/text_encoding.hpp"

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <cstring>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

using ByteOrder = boost::endian::order;

/// nullopt: the bytes are damaged. Not iconv, whose converters the static executable cannot load.
template <class Unit, ByteOrder Order>
std::optional<std::string> utf8_of(std::string_view bytes) {
  namespace conv = boost::locale::conv;
  if (bytes.size() % sizeof(Unit) != 0) return std::nullopt;
  std::basic_string<Unit> units(bytes.size() / sizeof(Unit), 0);
  std::memcpy(units.data(), bytes.data(), bytes.size());
  for (Unit& unit : units) unit = boost::endian::conditional_reverse<Order, ByteOrder::native>(unit);
  try {
    return conv::utf_to_utf<char>(units, conv::stop);
  } catch (const conv::conversion_error&) {
    return std::nullopt;
  }
}

struct WideEncoding {
  std::string_view mark;
  const char* name;
  std::optional<std::string> (*to_utf8)(std::string_view bytes);
};

using namespace std::string_view_literals;

/// The order matters: the mark of UTF-32 begins with the mark of UTF-16.
constexpr std::array<WideEncoding, 4> kWideEncodings{
    {{"\xFF\xFE\0\0"sv, "UTF-32", utf8_of<char32_t, ByteOrder::little>},
     {"\0\0\xFE\xFF"sv, "UTF-32", utf8_of<char32_t, ByteOrder::big>},
     {"\xFF\xFE"sv, "UTF-16", utf8_of<char16_t, ByteOrder::little>},
     {"\xFE\xFF"sv, "UTF-16", utf8_of<char16_t, ByteOrder::big>}}};

const WideEncoding* wide_encoding(std::string_view bytes) {
  const auto* found =
      std::ranges::find_if(kWideEncodings, [&](const auto& one) { return bytes.starts_with(one.mark); });
  return found == kWideEncodings.end() ? nullptr : found;
}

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

std::optional<TextProblem> decode_text(std::string& text, OtherBytes other_bytes) {
  if (const WideEncoding* wide = wide_encoding(text)) {
    auto decoded = wide->to_utf8(text);
    if (!decoded) {
      return TextProblem{
          {}, "the byte order mark says " + std::string(wide->name) + ", but the text is damaged; save it as UTF-8"};
    }
    text = std::move(*decoded);
  }
  if (text.starts_with(kUtf8Mark)) text.erase(0, kUtf8Mark.size());
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  if (auto problem = raw_text_problem(text)) return problem;
  const std::size_t bad = other_bytes == OtherBytes::refuse ? find_ill_formed(text) : std::string::npos;
  if (bad == std::string::npos) return std::nullopt;
  return TextProblem{text_place(text, bad), "this byte is not UTF-8; save the text as UTF-8"};
}

bool has_byte_order_mark(std::string_view bytes) {
  return bytes.starts_with(kUtf8Mark) || wide_encoding(bytes) != nullptr;
}

std::optional<TextProblem> raw_text_problem(std::string_view bytes) {
  if (const WideEncoding* wide = wide_encoding(bytes)) {
    return TextProblem{{}, "the text is " + std::string(wide->name) + "; save it as UTF-8"};
  }
  const std::size_t nul = bytes.find('\0');
  if (nul == std::string_view::npos) return std::nullopt;
  return TextProblem{text_place(bytes, nul),
                     "there is a NUL byte here, as in UTF-16; save the text as UTF-8, or delete the byte"};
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
