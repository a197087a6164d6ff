#include "bindings/data/in_place.hpp"

#include <algorithm>

#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::data {

Error Source::error(const char* code, std::size_t offset, const std::string& problem) const {
  return document_error(code, file, text_place(text, offset), problem);
}

Error Source::refusal(std::size_t offset, const std::string& problem) const {
  return Error("data.edit", place_text(file, text_place(text, offset)) + ": " + problem);
}

std::string Source::in_line(std::size_t offset) const {
  return " (line " + std::to_string(text_place(text, offset).line) + ")";
}

void refuse_wide_text(std::string_view text, const std::string& file) {
  const auto problem = raw_text_problem(text);
  if (problem) throw document_error("data.syntax", file, problem->place, problem->text);
}

std::string with_cut(std::string_view text, std::size_t begin, std::size_t end, std::string_view by) {
  std::string changed;
  changed.reserve(text.size() - (end - begin) + by.size());
  return changed.append(text.substr(0, begin)).append(by).append(text.substr(end));
}

std::string_view line_break_of(std::string_view text) { return text.contains("\r\n") ? "\r\n" : "\n"; }

std::string with_line(std::string_view text, std::string_view line, std::string_view line_break) {
  const bool ends_with_break = text.empty() || text.ends_with('\n');
  return std::string(text).append(ends_with_break ? line : line_break).append(ends_with_break ? line_break : line);
}

std::size_t line_start(std::string_view text, std::size_t offset) {
  const std::size_t line_break = offset == 0 ? std::string_view::npos : text.rfind('\n', offset - 1);
  return line_break == std::string_view::npos ? 0 : line_break + 1;
}

std::size_t next_line(std::string_view text, std::size_t offset) {
  const std::size_t line_break = text.find('\n', offset);
  return line_break == std::string_view::npos ? text.size() : line_break + 1;
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == std::string_view::npos; }

std::uint64_t LineNumbers::of(std::size_t offset) {
  const auto more = text_.substr(counted_, offset - counted_);
  line_ += static_cast<std::uint64_t>(std::count(more.begin(), more.end(), '\n'));
  counted_ = offset;
  return line_;
}

}  // namespace opshost::data
