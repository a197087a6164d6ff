#pragma once
// Collects the problems of a file, and reads the values that keepalived takes only in a certain form.
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bindings/keepalived/statements.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::keepalived {

class Findings {
 public:
  Findings(const Tree& tree, std::vector<Problem>& problems) : tree_(tree), problems_(problems) {}

  [[nodiscard]] const Tree& tree() const { return tree_; }

  /// `since`: the first version of keepalived without the problem, if there is one.
  void add(const Statement& at, const char* code, Severity severity, std::string text,
           std::optional<std::string> since = std::nullopt) const {
    problems_.push_back({.code = code,
                         .severity = severity,
                         .text = std::move(text),
                         .line = at.line,
                         .file = tree_.file_of(at),
                         .since = std::move(since)});
  }

  /// The word behind the keyword. `result`: what keepalived does if it is missing.
  [[nodiscard]] std::optional<std::string> value(const Statement& statement,
                                                 const std::string& result = "keepalived exits there") const {
    if (statement.words.size() > 1) return statement.word(1);
    add(statement, "missing_value", Severity::error,
        "\"" + statement.keyword() + "\" has no value, and " + result + "; add the value");
    return std::nullopt;
  }

  /// A whole number in the range; other values are reported, with what counts instead of them.
  [[nodiscard]] std::optional<std::int64_t> number(const Statement& statement, std::int64_t low, std::int64_t high,
                                                   const std::string& instead) const {
    const auto text = value(statement);
    if (!text) return std::nullopt;
    std::int64_t number = 0;
    const char* begin = text->data() + (text->starts_with('+') ? 1 : 0);
    const auto read = std::from_chars(begin, text->data() + text->size(), number);
    const bool is_number = read.ec == std::errc() && read.ptr == text->data() + text->size();
    if (is_number && number >= low && number <= high) return number;
    add(statement, "wrong_value", Severity::warning,
        "\"" + statement.keyword() + "\" is " + describe(Value(*text)) + ", which is not a number from " +
            std::to_string(low) + " to " + std::to_string(high) + "; " + instead);
    return std::nullopt;
  }

  /// Seconds, with a fraction if need be.
  [[nodiscard]] std::optional<double> seconds(const Statement& statement, const std::string& instead) const {
    constexpr double kLeast = 0.01;
    constexpr double kMost = 255;
    const auto text = value(statement);
    if (!text) return std::nullopt;
    double number = 0;
    const auto read = std::from_chars(text->data(), text->data() + text->size(), number, std::chars_format::fixed);
    const bool is_number = read.ec == std::errc() && read.ptr == text->data() + text->size();
    if (is_number && number >= kLeast && number <= kMost) return number;
    add(statement, "wrong_value", Severity::warning,
        "\"" + statement.keyword() + "\" is " + describe(Value(*text)) + ", which is not a number from 0.01 to 255; " +
            instead);
    return std::nullopt;
  }

 private:
  const Tree& tree_;
  std::vector<Problem>& problems_;
};

}  // namespace opshost::keepalived
