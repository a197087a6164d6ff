#include "bindings/keepalived/definitions.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "host/runtime/base/text/text.hpp"

namespace opshost::keepalived {

namespace {

/// keepalived's limit of a line; a longer one is not expanded further.
constexpr std::size_t kLongestExpanded = 1023;
constexpr std::size_t kMostReplacements = 1000;
constexpr std::size_t kMostLines = 100'000;

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_name_character(char c) { return is_letter(c) || (c >= '0' && c <= '9'); }

std::size_t name_end(std::string_view text, std::size_t at) {
  while (at < text.size() && is_name_character(text[at])) ++at;
  return at;
}

struct Reference {
  std::string_view name;
  std::size_t end = 0;
};

/// The "$NAME" or "${NAME}" whose "$" stands at `at`. Without braces a blank, "," or ")" has to follow.
std::optional<Reference> reference_at(std::string_view text, std::size_t at) {
  const bool has_braces = at + 1 < text.size() && text[at + 1] == '{';
  const std::size_t begin = at + (has_braces ? 2 : 1);
  if (begin >= text.size() || !is_letter(text[begin])) return std::nullopt;
  std::size_t end = name_end(text, begin);
  const auto name = text.substr(begin, end - begin);
  if (!has_braces) {
    const bool ends = end == text.size() || std::string_view(" \t,)").contains(text[end]);
    return ends ? std::optional(Reference{.name = name, .end = end}) : std::nullopt;
  }
  while (end < text.size() && (text[end] == ' ' || text[end] == '\t' || is_name_character(text[end]))) ++end;
  if (end == text.size() || text[end] != '}') return std::nullopt;
  return Reference{.name = name, .end = end + 1};
}

/// Reads the parts of ~SEQ and ~LST one by one.
class Parts {
 public:
  explicit Parts(std::string_view text) : text_(text) {}

  /// Skips blanks, then this character; false if another one stands there.
  bool take(char c) {
    skip_blanks();
    if (at_ >= text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  std::string take_until(std::string_view ends) {
    skip_blanks();
    const std::size_t begin = at_;
    at_ = std::min(text_.find_first_of(ends, begin), text_.size());
    return std::string(text_.substr(begin, at_ - begin));
  }
  [[nodiscard]] std::string rest() {
    skip_blanks();
    return std::string(text_.substr(at_));
  }

 private:
  void skip_blanks() {
    while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\t')) ++at_;
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

/// A number as C writes it: 10, 0x0a, -1. Nothing counts as 0, as in keepalived.
std::optional<long> number_of(std::string_view text) {
  text = trimmed(text);
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  int base = 10;
  if (text.starts_with("0x") || text.starts_with("0X")) {
    base = 16;
    text.remove_prefix(2);
  } else if (text.size() > 1 && text.front() == '0') {
    base = 8;
  }
  long value = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (!text.empty() && (read.ec != std::errc() || read.ptr != text.data() + text.size())) return std::nullopt;
  return is_negative ? -value : value;
}

std::string shown_number(long value, bool is_hex) {
  std::array<char, 24> digits{};
  const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), value, is_hex ? 16 : 10);
  return {digits.data(), written.ptr};
}

struct Range {
  long first = 0;
  long step = 1;
  long last = 0;
};

/// One number is the last one; two are the first and the last; three have the step between them.
std::optional<Range> range_of(const std::vector<long>& numbers) {
  if (numbers.size() == 1) {
    const long last = numbers[0];
    return Range{.first = last < 0 ? -1 : 1, .step = last < 1 ? -1 : 1, .last = last};
  }
  if (numbers.size() == 2) {
    return Range{.first = numbers[0], .step = numbers[0] <= numbers[1] ? 1 : -1, .last = numbers[1]};
  }
  const Range range{.first = numbers[0], .step = numbers[1], .last = numbers[2]};
  const bool leads_there =
      range.step != 0 && (range.first == range.last || (range.first < range.last) == (range.step > 0));
  return leads_there ? std::optional(range) : std::nullopt;
}

std::optional<Sequence> read_numbers(Parts parts, bool is_hex, const Definitions& definitions, std::size_t most) {
  if (!parts.take('(')) return std::nullopt;
  Sequence sequence{.names = {parts.take_until(" \t,)")}};
  if (sequence.names.front().empty() || !parts.take(',')) return std::nullopt;
  std::string written = parts.take_until(")");
  if (!parts.take(')')) return std::nullopt;
  if (const auto expansion = definitions.expand(written)) written = expansion->lines.front();
  std::vector<long> numbers;
  Parts each(written);
  do {
    const auto number = number_of(each.take_until(","));
    constexpr std::size_t kMostNumbers = 3;
    if (!number || numbers.size() == kMostNumbers) return std::nullopt;
    numbers.push_back(*number);
  } while (each.take(','));
  const auto range = range_of(numbers);
  if (!range || (is_hex && (range->first < 0 || range->last < 0))) return std::nullopt;
  const bool goes_up = range->step > 0;
  for (long value = range->first; goes_up ? value <= range->last : value >= range->last;) {
    if (sequence.values.size() == most) break;
    sequence.values.push_back({shown_number(value, is_hex)});
    if (__builtin_add_overflow(value, range->step, &value)) break;
  }
  sequence.rest = parts.rest();
  return sequence;
}

/// "a", or "{a, b}".
std::optional<std::vector<std::string>> read_group(Parts& parts) {
  if (!parts.take('{')) return std::vector{parts.take_until(" \t,})")};
  std::vector<std::string> group;
  do group.push_back(parts.take_until(" \t,})"));
  while (parts.take(','));
  return parts.take('}') ? std::optional(group) : std::nullopt;
}

std::optional<Sequence> read_list(Parts parts, std::size_t most) {
  if (!parts.take('(')) return std::nullopt;
  Sequence sequence;
  auto names = read_group(parts);
  if (!names) return std::nullopt;
  sequence.names = std::move(*names);
  while (parts.take(',')) {
    auto values = read_group(parts);
    if (!values || values->size() > sequence.names.size()) return std::nullopt;
    values->resize(sequence.names.size());
    if (sequence.values.size() < most) sequence.values.push_back(std::move(*values));
  }
  if (!parts.take(')') || sequence.values.empty()) return std::nullopt;
  sequence.rest = parts.rest();
  return sequence;
}

}  // namespace

std::optional<DefinitionStart> definition_start(std::string_view line) {
  if (line.size() < 2 || line[0] != '$' || !is_letter(line[1])) return std::nullopt;
  const std::size_t end = name_end(line, 1);
  if (end == line.size() || line[end] != '=') return std::nullopt;
  const std::size_t value = std::min(line.find_first_not_of(" \t", end + 1), line.size());
  return DefinitionStart{.name = std::string(line.substr(1, end - 1)), .value = value};
}

Definitions::Definitions() {
  define("_HASH", "#", false);
  define("_BANG", "!", false);
}

void Definitions::define(const std::string& name, std::string first_line, bool goes_on) {
  Definition& definition = definitions_[name];
  definition = {.has_lines = goes_on};
  if (!goes_on || !first_line.empty()) definition.lines.push_back(std::move(first_line));
}

void Definitions::add_line(const std::string& name, std::string line) {
  definitions_[name].lines.push_back(std::move(line));
}

std::optional<Expansion> Definitions::expand(std::string_view line) const {
  std::string first(line);
  std::vector<std::string> others;
  Expansion expansion;
  for (std::size_t at = 0; (at = first.find('$', at)) != std::string::npos;) {
    const auto reference = reference_at(first, at);
    const auto found = reference ? definitions_.find(reference->name) : definitions_.end();
    if (found == definitions_.end() || (found->second.has_lines && reference->end != first.size())) {
      ++at;
      continue;
    }
    const auto& lines = found->second.lines;
    const std::string value = lines.empty() ? std::string() : lines.front();
    expansion.is_endless = ++expansion.replacements > kMostReplacements ||
                           first.size() + value.size() > kLongestExpanded || others.size() > kMostLines;
    if (expansion.is_endless) break;
    first.replace(at, reference->end - at, value);
    if (lines.size() > 1) others.insert(others.begin(), lines.begin() + 1, lines.end());
    if (trimmed(value).starts_with('~')) break;
  }
  if (expansion.replacements == 0) return std::nullopt;
  expansion.lines.push_back(std::move(first));
  expansion.lines.insert(expansion.lines.end(), others.begin(), others.end());
  return expansion;
}

bool Definitions::is_undefined(std::string_view word) const {
  const auto reference = word.starts_with('$') ? reference_at(word, 0) : std::nullopt;
  return reference && reference->end == word.size() && !reference->name.starts_with('_') &&
         !definitions_.contains(reference->name);
}

std::optional<Sequence> read_sequence(std::string_view line, const Definitions& definitions, std::size_t most) {
  const bool is_list = line.starts_with("~LST");
  line.remove_prefix(std::string_view("~SEQ").size());
  const bool is_hex = !is_list && line.starts_with('x');
  if (is_hex) line.remove_prefix(1);
  return is_list ? read_list(Parts(line), most) : read_numbers(Parts(line), is_hex, definitions, most);
}

}  // namespace opshost::keepalived
