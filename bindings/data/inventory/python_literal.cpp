#include "bindings/data/inventory/python_literal.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::inventory {

namespace {

/// Maximum nesting of lists: the reader recurses.
constexpr std::size_t kDeepestLiteral = 50;
/// Maximum number of fields: each name is compared with all before it.
constexpr std::size_t kMostFields = 1000;

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_word(char c) { return is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

/// Parses one text. Each function returns nullopt if there is no literal.
class LiteralReader {
 public:
  explicit LiteralReader(std::string_view text) : text_(text) {}

  std::optional<Value> run() {
    auto result = value();
    skip_blanks();
    const bool is_all = at_ == text_.size() || text_[at_] == '#';
    return is_all ? result : std::nullopt;
  }

 private:
  void skip_blanks() {
    while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\t')) ++at_;
  }

  bool take(char c) {
    skip_blanks();
    if (at_ == text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }

  std::optional<Value> value() {
    skip_blanks();
    if (at_ == text_.size() || depth_ > kDeepestLiteral) return std::nullopt;
    switch (text_[at_]) {
      case '"':
      case '\'':
        return texts();
      case '[':
        return list(']');
      case '(':
        return list(')');
      case '{':
        return map();
      default:
        return word();
    }
  }

  std::optional<Value> word() {
    const std::size_t begin = at_;
    while (at_ < text_.size() && (is_word(text_[at_]) || text_[at_] == '.' || is_sign(begin))) ++at_;
    const auto word = text_.substr(begin, at_ - begin);
    if (word == "True") return Value(true);
    if (word == "False") return Value(false);
    if (word == "None") return Value();
    return number(word);
  }

  /// True for a sign in front of a number or exponent.
  [[nodiscard]] bool is_sign(std::size_t begin) const {
    if (text_[at_] != '-' && text_[at_] != '+') return false;
    const bool is_hexadecimal = text_.substr(begin).find_first_of("xX") == 1;
    return at_ == begin || (!is_hexadecimal && (text_[at_ - 1] == 'e' || text_[at_ - 1] == 'E'));
  }

  static std::optional<Value> number(std::string_view word) {
    const bool is_negative = word.starts_with('-');
    if (is_negative || word.starts_with('+')) word.remove_prefix(1);
    if (word.empty() || word.back() == '_' || word.front() == '_' || word.contains("__")) {
      return std::nullopt;
    }
    std::string digits(word);
    std::erase(digits, '_');
    int base = 10;
    if (digits.size() > 2 && digits[0] == '0') {
      const char kind = digits[1];
      base = kind == 'x' || kind == 'X' ? 16 : kind == 'o' || kind == 'O' ? 8 : kind == 'b' || kind == 'B' ? 2 : 10;
    }
    if (base != 10) digits.erase(0, 2);
    if (base == 10 && digits.find_first_not_of("0123456789") != std::string::npos) return real(digits, is_negative);
    if (base == 10 && digits.size() > 1 && digits.front() == '0') return std::nullopt;
    return integer(digits, base, is_negative);
  }

  static std::optional<Value> integer(const std::string& digits, int base, bool is_negative) {
    std::uint64_t number = 0;
    const char* end = digits.data() + digits.size();
    const auto read = std::from_chars(digits.data(), end, number, base);
    if (read.ptr != end || read.ec != std::errc{}) return std::nullopt;
    constexpr auto kLargest = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
    if (number > kLargest) return is_negative ? std::nullopt : std::optional<Value>(number);
    const auto value = static_cast<std::int64_t>(number);
    return Value(is_negative ? -value : value);
  }

  static std::optional<Value> real(const std::string& digits, bool is_negative) {
    if (!is_digit(digits.front()) && digits.front() != '.') return std::nullopt;
    double number = 0;
    const char* end = digits.data() + digits.size();
    const auto read = std::from_chars(digits.data(), end, number);
    if (read.ptr != end || read.ec != std::errc{} || !std::isfinite(number)) return std::nullopt;
    return Value(is_negative ? -number : number);
  }

  /// Adjacent texts are joined, as in Python.
  std::optional<Value> texts() {
    std::string whole;
    while (true) {
      skip_blanks();
      if (at_ == text_.size() || (text_[at_] != '"' && text_[at_] != '\'')) return Value(std::move(whole));
      if (!add_text(whole)) return std::nullopt;
    }
  }

  bool add_text(std::string& whole) {
    const char quote = text_[at_++];
    while (at_ < text_.size() && text_[at_] != quote) {
      if (text_[at_] != '\\') {
        whole += text_[at_++];
      } else if (!add_escaped(whole)) {
        return false;
      }
    }
    if (at_ == text_.size()) return false;
    ++at_;
    return true;
  }

  bool add_escaped(std::string& whole) {
    if (++at_ == text_.size()) return false;
    const char letter = text_[at_++];
    constexpr std::string_view kLetters = "abfnrtv\\'\"";
    constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\\'\"";
    if (const auto known = kLetters.find(letter); known != std::string_view::npos) {
      whole += kMeanings[known];
      return true;
    }
    if (letter == 'N') return false;
    if (letter >= '0' && letter <= '7') {
      --at_;
      return add_code(whole, 1, 3, 8);
    }
    const std::size_t digits = letter == 'x' ? 2 : letter == 'u' ? 4 : letter == 'U' ? 8 : 0;
    if (digits != 0) return add_code(whole, digits, digits, 16);
    (whole += '\\') += letter;
    return true;
  }

  bool add_code(std::string& whole, std::size_t fewest, std::size_t most, int base) {
    std::uint32_t code = 0;
    const auto digits = text_.substr(at_, most);
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), code, base);
    const auto length = static_cast<std::size_t>(read.ptr - digits.data());
    if (length < fewest || code > 0x10FFFF) return false;
    append_utf8(whole, code);
    at_ += length;
    return true;
  }

  std::optional<Value> list(char close) {
    ++at_;
    ++depth_;
    ValueList elements;
    bool has_comma = false;
    while (!take(close)) {
      if (!elements.empty() && !has_comma) return std::nullopt;
      auto element = value();
      if (!element) return std::nullopt;
      elements.push_back(*std::move(element));
      has_comma = take(',');
    }
    --depth_;
    // Parentheses around a single value do not make a list.
    if (close == ')' && elements.size() == 1 && !has_comma) return std::move(elements.front());
    return Value(std::move(elements));
  }

  std::optional<Value> map() {
    ++at_;
    ++depth_;
    ValueMap fields;
    bool has_comma = true;
    while (!take('}')) {
      if (!has_comma || fields.size() == kMostFields) return std::nullopt;
      const auto name = value();
      if (!name || !take(':')) return std::nullopt;
      auto field = value();
      if (!field) return std::nullopt;
      const auto* text = name->get_if<std::string>();
      set(fields, text != nullptr ? *text : describe(*name), *std::move(field));
      has_comma = take(',');
    }
    --depth_;
    return Value(std::move(fields));
  }

  /// The last value of a repeated name wins.
  static void set(ValueMap& fields, const std::string& name, Value value) {
    const auto known = std::find_if(fields.begin(), fields.end(), [&](const auto& one) { return one.first == name; });
    if (known == fields.end()) {
      fields.emplace_back(name, std::move(value));
    } else {
      known->second = std::move(value);
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t depth_ = 0;
};

}  // namespace

std::optional<Value> python_literal(std::string_view text) { return LiteralReader(text).run(); }

}  // namespace opshost::data::inventory
