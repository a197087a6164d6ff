#pragma once
// What the editors of XML, properties and shell texts share. Each edit cuts bytes out of the text and puts others in
// their place; all other bytes stay.
#include <string>
#include <string_view>

#include "host/runtime/base/error.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data {

/// A text that is being edited, and the name of its file for errors; the name may be empty.
struct Source {
  std::string_view text{};
  std::string file{};

  /// The error of a document at this offset (host/runtime/json/document_error.hpp).
  [[nodiscard]] Error error(const char* code, std::size_t offset, const std::string& problem) const;
  /// data.edit at this offset: the text cannot be changed there.
  [[nodiscard]] Error refusal(std::size_t offset, const std::string& problem) const;
  /// " (line 3)", for the second place of a message.
  [[nodiscard]] std::string in_line(std::size_t offset) const;
};

/// Throws Error data.syntax for UTF-16 and UTF-32, where every byte would change, and for NUL bytes.
void refuse_wide_text(std::string_view text, const std::string& file);

/// The text with [begin, end) replaced.
std::string with_cut(std::string_view text, std::size_t begin, std::size_t end, std::string_view by);

/// "\r\n" if a line of the text ends so, else "\n".
std::string_view line_break_of(std::string_view text);
/// The text plus one line. The last line ends in a line break only if it did before, or if the text was empty.
std::string with_line(std::string_view text, std::string_view line, std::string_view line_break);

std::size_t line_start(std::string_view text, std::size_t offset);
/// The offset behind the line break that ends the line; the end of the text in the last line.
std::size_t next_line(std::string_view text, std::size_t offset);
/// True for only spaces and tabs, and carriage returns of line breaks.
bool is_blank(std::string_view text);

/// The line numbers of ascending offsets, in linear time for all of them together.
class LineNumbers {
 public:
  explicit LineNumbers(std::string_view text) : text_(text) {}
  std::uint64_t of(std::size_t offset);

 private:
  std::string_view text_;
  std::size_t counted_ = 0;
  std::uint64_t line_ = 1;
};

}  // namespace opshost::data
