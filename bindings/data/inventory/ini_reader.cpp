#include <algorithm>
#include <optional>

#include "bindings/data/inventory/python_literal.hpp"
#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/words.hpp"
#include "bindings/data/limits.hpp"
#include "bindings/data/yaml/value.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::inventory {

namespace {

/// Limits the time and memory for the words of one line.
constexpr std::size_t kLongestLine = std::size_t{1} << 20U;

bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }

/// Length of the leading blanks, of any kind.
std::size_t front_blank(std::string_view text) {
  if (text.empty()) return 0;
  if (is_ascii(text.front())) return is_blank(text.front()) ? 1 : 0;
  constexpr std::size_t kLongest = 3;
  if (find_false_blank(text.substr(0, kLongest)) != 0) return 0;
  return find_false_blank(text.substr(0, 2)) == 0 ? 2 : kLongest;
}

std::size_t back_blank(std::string_view text) {
  if (text.empty() || is_ascii(text.back())) return text.empty() || !is_blank(text.back()) ? 0 : 1;
  for (std::size_t length = 2; length <= std::min<std::size_t>(3, text.size()); ++length) {
    if (front_blank(text.substr(text.size() - length)) == length) return length;
  }
  return 0;
}

/// Strips like Python, no-break spaces included.
std::string_view trimmed(std::string_view text) {
  while (const std::size_t length = front_blank(text)) text.remove_prefix(length);
  while (const std::size_t length = back_blank(text)) text.remove_suffix(length);
  return text;
}

class IniReader {
 public:
  explicit IniReader(Model& model) : model_(model), text_(model.text()), is_utf8_(is_utf8(text_)) {}

  void run() {
    for (std::size_t begin = 0; begin < text_.size();) {
      const std::size_t end = std::min(text_.find('\n', begin), text_.size());
      check_interrupt();
      if (end - begin > kLongestLine) model_.fail("data.limit", begin, "this line is longer than 1MiB");
      line(text_.substr(begin, end - begin), begin);
      begin = end + 1;
    }
  }

 private:
  enum class Section : std::uint8_t { hosts, children, variables };

  [[noreturn]] void fail(std::size_t offset, const std::string& problem) const {
    model_.fail("inventory.syntax", offset, problem);
  }

  void line(std::string_view whole, std::size_t begin) {
    const auto content = trimmed(whole);
    if (content.empty() || content.front() == '#' || content.front() == ';') return;
    const std::size_t offset = begin + static_cast<std::size_t>(content.data() - whole.data());
    if (!is_utf8_) check_encoding(content, offset);
    if (content.front() == '[' && begins_section(content)) return section(content, offset);
    switch (section_) {
      case Section::hosts:
        return host(content, offset);
      case Section::children:
        return child(content, offset);
      case Section::variables:
        return variable(content, offset);
    }
  }

  /// Comments may contain invalid bytes.
  void check_encoding(std::string_view content, std::size_t offset) const {
    const std::size_t bad = find_ill_formed(content);
    if (bad != std::string_view::npos) fail(offset + bad, "this byte is not valid UTF-8; save the file as UTF-8");
  }

  /// "[1:3].example.com" is a host, not a section: after a section's closing bracket only a comment may follow.
  static bool begins_section(std::string_view content) {
    const std::size_t close = content.find(']');
    if (close == std::string_view::npos) return true;
    const auto rest = trimmed(content.substr(close + 1));
    return rest.empty() || rest.front() == '#' || rest.front() == ';';
  }

  void section(std::string_view content, std::size_t offset) {
    const std::size_t close = content.find(']');
    if (close == std::string_view::npos) fail(offset, "the section's closing bracket is missing");
    const auto inside = content.substr(1, close - 1);
    const std::size_t colon = inside.find(':');
    const auto name = inside.substr(0, colon);
    section_ = Section::hosts;
    is_above_sections_ = false;
    if (colon != std::string_view::npos) {
      const auto kind = inside.substr(colon + 1);
      if (kind == "children") {
        section_ = Section::children;
      } else if (kind == "vars") {
        section_ = Section::variables;
      } else if (kind != "hosts") {
        fail(offset + 1 + colon + 1,
             in_quotes(kind) + " is not a valid section type; use [GROUP], [GROUP:children] or [GROUP:vars]");
      }
    }
    group_ = model_.group(name, offset + 1);
    // Variables do not define a group: otherwise a mistyped name would create one.
    if (section_ != Section::variables) model_.define_group(group_, offset + 1);
  }

  [[nodiscard]] std::vector<Word> words_of(std::string_view content, std::size_t offset) const {
    Words words = split_words(content, Comments::end_the_line);
    if (!words.problem.empty()) fail(offset + words.problem_offset, words.problem);
    for (Word& word : words.list) word.offset += offset;
    return std::move(words.list);
  }

  void host(std::string_view content, std::size_t offset) {
    const auto words = words_of(content, offset);
    const std::size_t known = model_.hosts().size();
    const auto added = model_.add_hosts(group_, words.front().text, words.front().offset);
    for (const std::size_t one : added) {
      if (group_ == 0 && (!is_above_sections_ || one >= known)) model_.set_above_sections(one, is_above_sections_);
    }
    for (std::size_t i = 1; i < words.size(); ++i) {
      const Variable variable = assignment(words[i]);
      for (const std::size_t one : added) model_.set_host_variable(one, variable);
    }
  }

  [[nodiscard]] Variable assignment(const Word& word) const {
    const std::size_t equals = word.text.find('=');
    if (equals == std::string::npos || equals == 0) {
      fail(word.offset, "expected NAME=VALUE variables after the host; " + in_quotes(word.text) + " is not one");
    }
    auto name = checked_name(word.text.substr(0, equals), word.offset);
    const auto text = word.text.substr(equals + 1);
    return spelled({.name = std::move(name),
                    .value = word.was_quoted ? quoted_value(text) : value_of(text),
                    .offset = word.offset},
                   text);
  }

  static Variable spelled(Variable variable, std::string_view text) {
    if (variable.value.get_if<bool>() != nullptr && !python_literal(std::string(text))) variable.spelling = text;
    return variable;
  }

  [[nodiscard]] std::string checked_name(std::string_view name, std::size_t offset) const {
    const std::size_t blank = find_false_blank(name);
    if (blank != std::string_view::npos) {
      fail(offset, in_quotes(name) + ": " + false_blank_problem(name.substr(blank)));
    }
    return std::string(name);
  }

  /// Ansible ignores the quotes of "False". Quoted digits stay text, like "1.10" or "0012".
  static Value quoted_value(std::string text) {
    auto value = python_literal(text);
    const bool is_number = value && (value->get_if<std::int64_t>() != nullptr ||
                                     value->get_if<std::uint64_t>() != nullptr || value->get_if<double>() != nullptr);
    return value && !is_number ? *std::move(value) : Value(std::move(text));
  }

  static Value value_of(std::string text) {
    if (auto literal = python_literal(text)) return *std::move(literal);
    // Python's True and False, and also "true" and "false", which people often write.
    const auto value = yaml::plain_value(text);
    return value && value->get_if<bool>() != nullptr ? *value : Value(std::move(text));
  }

  void child(std::string_view content, std::size_t offset) {
    const auto words = words_of(content, offset);
    if (words.size() > 1) fail(words[1].offset, "a line of [GROUP:children] must be one group name");
    model_.add_child(group_, model_.group(words.front().text, offset));
  }

  void variable(std::string_view content, std::size_t offset) {
    const std::size_t equals = content.find('=');
    if (equals == std::string_view::npos || equals == 0) fail(offset, "a line of [GROUP:vars] must be NAME=VALUE");
    const auto text = trimmed(content.substr(equals + 1));
    model_.set_variable(group_, spelled({.name = checked_name(trimmed(content.substr(0, equals)), offset),
                                         .value = value_of(std::string(text)),
                                         .offset = offset},
                                        text));
  }

  Model& model_;
  std::string_view text_;
  bool is_utf8_;
  Section section_ = Section::hosts;
  bool is_above_sections_ = true;
  std::size_t group_ = 0;
};

}  // namespace

void read_ini(Model& model) { IniReader(model).run(); }

}  // namespace opshost::data::inventory
