#include "bindings/data/properties/entries.hpp"

#include <algorithm>
#include <charconv>

#include "bindings/data/limits.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::properties {

namespace {

constexpr std::string_view kBlanks = " \t\f";
constexpr std::string_view kBreaks = "\r\n";
constexpr std::size_t kHexDigits = 4;

bool is_in(std::string_view characters, char c) { return characters.contains(c); }

/// Joins the UTF-16 units that \uXXXX writes to characters.
class Utf16Text {
 public:
  void add_unit(char32_t unit) {
    if (high_ != 0 && unit >= 0xDC00 && unit <= 0xDFFF) {
      append_utf8(text_, 0x10000 + ((high_ - 0xD800) << 10U) + (unit - 0xDC00));
      high_ = 0;
      return;
    }
    end_pair();
    if (unit >= 0xD800 && unit <= 0xDBFF) {
      high_ = unit;
    } else {
      append_utf8(text_, unit);
    }
  }
  void add_byte(char byte) {
    end_pair();
    text_ += byte;
  }
  std::string take() && {
    end_pair();
    return std::move(text_);
  }

 private:
  /// Half a pair is no character: it becomes U+FFFD.
  void end_pair() {
    if (high_ != 0) append_utf8(text_, high_);
    high_ = 0;
  }

  std::string text_;
  char32_t high_ = 0;
};

class Reader {
 public:
  explicit Reader(const Source& source) : source_(source), text_(source.text) {}

  Entries run() && {
    while (true) {
      check_interrupt();
      const std::size_t begin = at_;
      skip_blanks();
      if (at_ >= text_.size()) return std::move(entries_);
      if (is_in(kBreaks, text_[at_])) {
        skip_break();
      } else if (is_in("#!", text_[at_])) {
        at_ = std::min(text_.find_first_of(kBreaks, at_), text_.size());
      } else {
        take_entry(begin);
      }
    }
  }

 private:
  void skip_blanks() { at_ = std::min(text_.find_first_not_of(kBlanks, at_), text_.size()); }
  void skip_break() { at_ += text_.substr(at_, 2) == "\r\n" ? 2 : 1; }

  void take_entry(std::size_t begin) {
    const bool is_cut_off = join_lines();
    // Java ignores a backslash with nothing around it, except as the last character of the text.
    if (line_.empty() && !is_cut_off) return;
    Entry& entry = entries_.all.emplace_back();
    entry.begin = begin;
    entry.value_end = at_;
    if (at_ < text_.size()) skip_break();
    entry.end = at_;
    split(entry, begin);
  }

  /// Reads lines up to the first one that does not end in a backslash. True: the text ends behind a backslash.
  bool join_lines() {
    line_.clear();
    offsets_.clear();
    bool is_escaped = false;
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (!is_in(kBreaks, c)) {
        is_escaped = c == '\\' && !is_escaped;
        line_ += c;
        offsets_.push_back(static_cast<std::uint32_t>(at_++));
        continue;
      }
      if (!is_escaped) return false;
      const std::size_t line_end = at_;
      skip_break();
      if (at_ == text_.size() && at_ == line_end + 1) {
        at_ = line_end;
        break;
      }
      drop_backslash();
      is_escaped = false;
      skip_blanks();
      entries_.is_open = at_ == text_.size();
      if (line_.empty() && at_ < text_.size() && is_in("#!", text_[at_])) {
        throw source_.error("data.syntax", line_end - 1,
                            "a line with only a backslash comes before a comment, which some versions of Java read "
                            "as a name; delete the backslash");
      }
    }
    if (is_escaped) {
      drop_backslash();
      entries_.is_open = true;
    }
    return is_escaped;
  }

  void drop_backslash() {
    line_.pop_back();
    offsets_.pop_back();
  }

  /// Offset in the text of the position `at` in the joined lines.
  [[nodiscard]] std::size_t offset_of(std::size_t at, std::size_t begin) const {
    if (at < offsets_.size()) return offsets_[at];
    return offsets_.empty() ? begin : offsets_.back() + 1;
  }

  void split(Entry& entry, std::size_t begin) {
    std::size_t name_end = 0;
    for (bool is_escaped = false; name_end < line_.size(); ++name_end) {
      const char c = line_[name_end];
      if (!is_escaped && (is_in("=:", c) || is_in(kBlanks, c))) break;
      is_escaped = c == '\\' && !is_escaped;
    }
    std::size_t value = name_end;
    for (; value < line_.size(); ++value) {
      const char c = line_[value];
      if (is_in(kBlanks, c)) continue;
      if (entry.has_separator || !is_in("=:", c)) break;
      entry.has_separator = true;
    }
    entry.name_end = name_end == 0 ? offset_of(0, begin) : offsets_[name_end - 1] + 1;
    entry.value_begin = offset_of(value, begin);
    check_blanks(0, name_end);
    check_blanks(value, line_.size());
    entry.name = unescaped(0, name_end);
    entry.value = unescaped(value, line_.size());
  }

  /// Unusual blanks around a name or value look like separators, but Java reads them as letters. Editors of texts never
  /// show them, so a name would not be found.
  void check_blanks(std::size_t begin, std::size_t end) const {
    const auto part = std::string_view(line_).substr(begin, end - begin);
    for (std::size_t at = find_false_blank(part); at != std::string_view::npos; at = find_false_blank(part, at + 1)) {
      const std::size_t length = decode_utf8(part.substr(at))->length;
      if (at > 0 && at + length < part.size()) continue;
      throw source_.error("data.syntax", offsets_[begin + at],
                          false_blank_problem(part.substr(at)) + ", or write it as \\uXXXX");
    }
  }

  std::string unescaped(std::size_t begin, std::size_t end) {
    Utf16Text text;
    for (std::size_t i = begin; i < end; ++i) {
      const char c = line_[i];
      if (c != '\\') {
        add(text, c);
        continue;
      }
      if (++i == end) break;
      if (line_[i] == 'u') {
        text.add_unit(unit_at(i + 1, end));
        i += kHexDigits;
      } else {
        add(text, letter(line_[i]));
      }
    }
    return std::move(text).take();
  }

  void add(Utf16Text& text, char c) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80 || is_utf8_) return text.add_byte(c);
    text.add_unit(byte);
  }

  /// The character that a backslash in front of this letter means.
  static char letter(char c) {
    constexpr std::string_view kLetters = "tnrf";
    constexpr std::string_view kMeanings = "\t\n\r\f";
    const std::size_t known = kLetters.find(c);
    return known == std::string_view::npos ? c : kMeanings[known];
  }

  char32_t unit_at(std::size_t at, std::size_t end) {
    const std::string digits = line_.substr(at, std::min(end - at, kHexDigits));
    std::uint32_t unit = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
    if (digits.size() == kHexDigits && read.ec == std::errc() && read.ptr == digits.data() + digits.size()) return unit;
    throw source_.error("data.syntax", offsets_[at - 2],
                        "\"\\u" + printable(digits) +
                            "\" is an invalid escape, so Java rejects the file; \\u needs four hex digits"
                            ", and a literal backslash is written \\\\");
  }

  const Source& source_;
  std::string_view text_;
  const bool is_utf8_ = is_utf8(text_);
  std::size_t at_ = 0;
  Entries entries_;
  std::string line_;                    ///< the entry's lines, joined
  std::vector<std::uint32_t> offsets_;  ///< of each byte of line_ in the text, whose size is limited
};

void append_unit(std::string& text, char32_t unit) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  text += "\\u";
  for (const unsigned shift : {12U, 8U, 4U, 0U}) text += kHex[(unit >> shift) & 0xFU];
}

/// `special`: characters that need a backslash in front.
void append_escaped(std::string& text, char32_t character, std::string_view special) {
  constexpr std::string_view kControls = "\t\n\r\f";
  constexpr std::string_view kLetters = "tnrf";
  if (character >= 0x10000) {
    append_unit(text, 0xD800 + ((character - 0x10000) >> 10U));
    append_unit(text, 0xDC00 + ((character - 0x10000) & 0x3FFU));
    return;
  }
  const char c = static_cast<char>(character);
  if (character < 0x20 && is_in(kControls, c)) {
    text += '\\';
    text += kLetters[kControls.find(c)];
  } else if (character < 0x20 || character > 0x7E) {
    append_unit(text, character);
  } else {
    if (c == '\\' || is_in(special, c)) text += '\\';
    text += c;
  }
}

/// `first`: characters that need a backslash only at the front.
std::string escaped(const std::string& text, std::string_view first, std::string_view special) {
  if (!is_utf8(text)) {
    throw Error("data.unwritable",
                "the text " + describe(Value(text), 40) + " is not valid UTF-8, so it cannot be a Java string");
  }
  std::string written;
  for (std::size_t at = 0; at < text.size();) {
    const auto character = decode_utf8(std::string_view(text).substr(at));
    append_escaped(written, character->value, at == 0 ? first : special);
    at += character->length;
  }
  return written;
}

}  // namespace

Entries read_entries(const Source& source) {
  check_lines(source.text, source.file);
  return Reader(source).run();
}

std::string written_name(const std::string& name) { return escaped(name, " =:#!", " =:#!"); }

std::string written_value(const std::string& value, bool is_separated) {
  return escaped(value, is_separated ? " " : " =:", "");
}

}  // namespace opshost::data::properties
