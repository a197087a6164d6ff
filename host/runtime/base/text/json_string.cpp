#include "host/runtime/base/text/json_string.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

constexpr std::string_view kHex = "0123456789abcdef";

/// The character after the backslash. 0: no escape needed; 'u': \u with the code.
constexpr std::array<char, 256> make_escapes() {
  std::array<char, 256> escapes{};
  for (std::size_t i = 0; i < 0x20; ++i) escapes[i] = 'u';
  escapes['"'] = '"';
  escapes['\\'] = '\\';
  escapes['\b'] = 'b';
  escapes['\f'] = 'f';
  escapes['\n'] = 'n';
  escapes['\r'] = 'r';
  escapes['\t'] = 't';
  escapes[0x7f] = 'u';
  return escapes;
}
constexpr std::array<char, 256> kEscapes = make_escapes();

// Checks eight bytes at once; the highest bit of each shows the result ("Bit Twiddling Hacks", haszero and hasless).
constexpr std::uint64_t kEach = 0x0101010101010101U;
constexpr std::uint64_t kHighest = 0x80 * kEach;

std::uint64_t eight_at(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}
constexpr std::uint64_t any_below(std::uint64_t word, unsigned char limit) {
  return (word - limit * kEach) & ~word & kHighest;
}
constexpr std::uint64_t any_equal(std::uint64_t word, unsigned char byte) {
  return any_below(word ^ (byte * kEach), 1);
}

bool any_to_escape(std::uint64_t word) {
  return (any_below(word, 0x20) | any_equal(word, '"') | any_equal(word, '\\') | any_equal(word, 0x7f)) != 0;
}

/// The offset of the first byte from `begin` on that needs an escape; the text's size: none.
std::size_t find_to_escape(std::string_view text, std::size_t begin) {
  while (begin + 8 <= text.size() && !any_to_escape(eight_at(text.data() + begin))) begin += 8;
  while (begin < text.size() && kEscapes[static_cast<unsigned char>(text[begin])] == 0) ++begin;
  return begin;
}

void append_escaped(std::string& json, std::string_view text, bool escape_delete) {
  json += '"';
  std::size_t plain = 0;  // everything before it is written
  for (std::size_t i = find_to_escape(text, 0); i < text.size(); i = find_to_escape(text, plain)) {
    const auto byte = static_cast<unsigned char>(text[i]);
    json.append(text, plain, i - plain);
    plain = i + 1;
    if (byte == 0x7f && !escape_delete) {
      json += text[i];
      continue;
    }
    json += '\\';
    json += kEscapes[byte];
    if (kEscapes[byte] == 'u') {
      json += "00";
      json += kHex[byte >> 4U];
      json += kHex[byte & 0xFU];
    }
  }
  json.append(text, plain);
  json += '"';
}

std::string with_replacement_characters(std::string_view text) {
  std::string valid;
  for (auto bad = find_ill_formed(text); bad != std::string_view::npos; bad = find_ill_formed(text)) {
    valid.append(text.substr(0, bad)).append("\uFFFD");
    text.remove_prefix(bad + 1);
  }
  return valid.append(text);
}

}  // namespace

bool is_plain_json_string(std::string_view text) {
  const auto needs_care = [](std::uint64_t word) { return (word & kHighest) != 0 || any_to_escape(word); };
  if (text.size() < 8) {
    return std::all_of(text.begin(), text.end(),
                       [](char c) { return c >= 0 && kEscapes[static_cast<unsigned char>(c)] == 0; });
  }
  const std::size_t last = text.size() - 8;
  for (std::size_t i = 0; i < last; i += 8) {
    if (needs_care(eight_at(text.data() + i))) return false;
  }
  return !needs_care(eight_at(text.data() + last));
}

void append_plain_json_string(std::string& json, std::string_view text) {
  const std::size_t begin = json.size();
  json.append(text.size() + 2, '"');
  std::memcpy(json.data() + begin + 1, text.data(), text.size());
}

void append_json_string(std::string& json, std::string_view text) {
  if (is_plain_json_string(text)) return append_plain_json_string(json, text);
  if (is_utf8(text)) return append_escaped(json, text, false);
  append_escaped(json, with_replacement_characters(text), false);
}

void append_json_bytes(std::string& json, std::string_view text) { append_escaped(json, text, true); }

}  // namespace opshost
