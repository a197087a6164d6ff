#include "host/runtime/base/value.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

/// Limits the recursion; nobody reads deeper tables.
constexpr int kMaxDepth = 32;
/// What is shown of each further string once a description is long.
constexpr std::size_t kShortString = 80;

constexpr std::array<std::string_view, 22> kLuaKeywords{
    "and", "break", "do",  "else", "elseif", "end",    "false",  "for",  "function", "goto",  "if",
    "in",  "local", "nil", "not",  "or",     "repeat", "return", "then", "true",     "until", "while"};

void append_quoted(std::string& text, std::string_view string) {
  text += '"';
  while (!string.empty()) {
    const bool ends_or_escapes = string.front() == '"' || string.front() == '\\';
    if (ends_or_escapes) text += '\\';
    string.remove_prefix(append_printable(text, string));
  }
  text += '"';
}

bool is_lua_name(std::string_view name) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  const auto is_tail = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  if (name.empty() || !is_letter(name.front()) || !std::all_of(name.begin(), name.end(), is_tail)) return false;
  return !std::ranges::contains(kLuaKeywords, name);
}

std::string number_text(double number) {
  if (std::isnan(number)) return "nan";
  if (std::isinf(number)) return number < 0 ? "-inf" : "inf";
  std::array<char, 32> buffer{};
  const auto result = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number);
  return {buffer.data(), result.ptr};
}

void append_beginning(std::string& text, std::string_view string, std::size_t most) {
  std::size_t size = std::min(most, string.size());
  // A character of UTF-8 has up to three bytes after its first.
  const auto continues = [&] {
    return size < string.size() && (static_cast<unsigned char>(string[size]) & 0xc0U) == 0x80;
  };
  for (int i = 0; i < 3 && size > 0 && continues(); ++i) --size;
  append_quoted(text, string.substr(0, size));
  if (size < string.size()) text += " <and " + std::to_string(string.size() - size) + " more bytes>";
}

enum class LongString : std::uint8_t { size, beginning };

class Describer {
 public:
  Describer(std::size_t max_string, LongString shown) : max_string_(max_string), shown_(shown) {}

  std::string take() && { return std::move(text_); }

  void operator()(std::monostate) { text_ += "nil"; }
  void operator()(bool value) { text_ += value ? "true" : "false"; }
  void operator()(std::int64_t value) { text_ += std::to_string(value); }
  void operator()(std::uint64_t value) { text_ += std::to_string(value); }
  void operator()(double value) { text_ += number_text(value); }
  void operator()(const std::string& value) {
    if (shown_ == LongString::beginning) {
      append_beginning(text_, redact(value),
                       text_.size() < max_string_ ? max_string_ : std::min(max_string_, kShortString));
    } else if (value.size() > max_string_) {
      text_ += "<" + std::to_string(value.size()) + " bytes>";
    } else {
      append_quoted(text_, value);
    }
  }
  void operator()(const Opaque& value) { text_ += printable(value.shown); }
  void operator()(const ValueList& list) {
    in_braces(list, [this](const Value& element) { describe(element); });
  }
  void operator()(const ValueMap& map) {
    in_braces(map, [this](const ValueMap::value_type& field) {
      append_name(field.first);
      text_ += " = ";
      describe(field.second);
    });
  }

  void describe(const Value& value) { std::visit(*this, value.data()); }

 private:
  template <class Container, class Each>
  void in_braces(const Container& container, const Each& each) {
    if (depth_ == kMaxDepth) {
      text_ += "{...}";
      return;
    }
    ++depth_;
    text_ += '{';
    std::string_view separator;
    for (const auto& item : container) {
      text_ += separator;
      separator = ", ";
      each(item);
    }
    text_ += '}';
    --depth_;
  }

  void append_name(const std::string& name) {
    if (is_lua_name(name)) {
      text_ += name;
      return;
    }
    text_ += '[';
    (*this)(name);
    text_ += ']';
  }

  std::string text_;
  std::size_t max_string_;
  LongString shown_;
  int depth_ = 0;
};

}  // namespace

Value::Value(const Value&) = default;
Value::Value(Value&&) noexcept = default;
Value& Value::operator=(const Value&) = default;
Value& Value::operator=(Value&&) noexcept = default;
Value::~Value() = default;

const Value* Value::field(std::string_view name) const {
  const auto* map = get_if<ValueMap>();
  if (map == nullptr) return nullptr;
  const auto found = std::find_if(map->begin(), map->end(), [&](const auto& field) { return field.first == name; });
  return found == map->end() ? nullptr : &found->second;
}

std::string describe(const Value& value, std::size_t max_string) {
  Describer describer(max_string, LongString::size);
  describer.describe(value);
  return std::move(describer).take();
}

std::string describe_seen(const Value& value, std::size_t max_string) {
  Describer describer(max_string, LongString::beginning);
  describer.describe(value);
  return std::move(describer).take();
}

std::string text_field(const Value& value, std::string_view name) {
  const auto* field = value.field(name);
  const auto* text = field == nullptr ? nullptr : field->get_if<std::string>();
  return text == nullptr ? std::string() : *text;
}

}  // namespace opshost
