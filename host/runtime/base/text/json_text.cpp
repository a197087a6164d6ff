#include "host/runtime/base/text/json_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>
#include <vector>

#include "host/runtime/base/text/json_string.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

/// The longest " (2)" behind a name.
constexpr std::size_t kLongestCounter = 23;

std::string quoted_name(std::string_view name) {
  std::string json;
  append_json_string(json, name);
  return json;
}

/// The names of a map as JSON strings, no two alike. Names in GBK often differ only in bytes that become U+FFFD, and
/// most readers keep just the last member of a name. A name that is UTF-8 stays as it is.
std::vector<std::string> distinct_names(const ValueMap& map) {
  std::map<std::string, std::size_t> uses;
  for (const auto& [name, element] : map) {
    if (is_utf8(name)) uses.emplace(quoted_name(name), 1);
  }
  std::vector<std::string> names;
  names.reserve(map.size());
  for (const auto& [name, element] : map) {
    auto& json = names.emplace_back(quoted_name(name));
    if (is_utf8(name)) continue;
    auto& count = uses[json];
    if (++count == 1) continue;
    while (!uses.emplace(json = quoted_name(name + " (" + std::to_string(count) + ")"), 1).second) ++count;
  }
  return names;
}

struct Writer {
  std::string& json;

  void operator()(std::monostate) const { json += "null"; }
  void operator()(bool value) const { json += value ? "true" : "false"; }
  void operator()(std::int64_t value) const { json += std::to_string(value); }
  void operator()(std::uint64_t value) const { json += std::to_string(value); }
  void operator()(double value) const {
    if (!std::isfinite(value)) return operator()(std::monostate{});
    if (value == 0 && std::signbit(value)) {
      json += "-0.0";  // "-0" reads back as the integer 0
      return;
    }
    std::array<char, 32> digits{};
    const auto end = digits.data() + digits.size();
    // Beyond 2^53 write an exponent: plain digits would read back as an integer, possibly one beyond 64 bits.
    const auto written = std::abs(value) < 0x1p53
                             ? std::to_chars(digits.data(), end, value)
                             : std::to_chars(digits.data(), end, value, std::chars_format::scientific);
    json.append(digits.data(), written.ptr);
  }
  void operator()(const std::string& value) const { append_json_string(json, value); }
  void operator()(const Opaque& value) const { append_json_string(json, value.shown); }
  void operator()(const ValueList& list) const {
    json += '[';
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (i > 0) json += ',';
      std::visit(*this, list[i].data());
    }
    json += ']';
  }
  void operator()(const ValueMap& map) const {
    const bool is_all_utf8 = std::all_of(map.begin(), map.end(), [](const auto& one) { return is_utf8(one.first); });
    const auto names = is_all_utf8 ? std::vector<std::string>() : distinct_names(map);
    json += '{';
    for (std::size_t i = 0; i < map.size(); ++i) {
      if (i > 0) json += ',';
      if (is_all_utf8) {
        append_json_string(json, map[i].first);
      } else {
        json += names[i];
      }
      json += ':';
      std::visit(*this, map[i].second.data());
    }
    json += '}';
  }
};

struct SizeBound {
  /// Worst case: each byte becomes "\u001f" or a U+FFFD of three bytes; plus two quotes.
  static std::size_t of_text(const std::string& text) { return 6 * text.size() + 2; }

  template <class Scalar>
  std::size_t operator()(const Scalar&) const {
    return 32;
  }
  std::size_t operator()(const std::string& value) const { return of_text(value); }
  std::size_t operator()(const Opaque& value) const { return of_text(value.shown); }
  std::size_t operator()(const ValueList& list) const {
    std::size_t bound = 2;
    for (const auto& element : list) bound += 1 + std::visit(*this, element.data());
    return bound;
  }
  std::size_t operator()(const ValueMap& map) const {
    std::size_t bound = 2;
    for (const auto& [name, element] : map)
      bound += 2 + of_text(name) + kLongestCounter + std::visit(*this, element.data());
    return bound;
  }
};

}  // namespace

std::string json_text(const Value& value) {
  std::string json;
  append_json_text(json, value);
  return json;
}

void append_json_text(std::string& json, const Value& value) { std::visit(Writer{json}, value.data()); }

std::size_t json_size_bound(const Value& value) { return std::visit(SizeBound{}, value.data()); }

}  // namespace opshost
