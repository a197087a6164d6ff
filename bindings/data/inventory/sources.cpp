#include "bindings/data/inventory/sources.hpp"

#include <algorithm>

#include "host/runtime/json/document_error.hpp"

namespace opshost::data::inventory {

std::size_t Sources::add(std::string text, std::string file) {
  // One more than the length, so that the end of a text is not the start of the next.
  const std::size_t begin = sources_.empty() ? 0 : sources_.back().begin + sources_.back().text.size() + 1;
  Source& added = sources_.emplace_back(Source{.text = std::move(text), .file = std::move(file), .begin = begin});
  added.lines.push_back(0);
  for (std::size_t end = added.text.find('\n'); end != std::string::npos; end = added.text.find('\n', end + 1)) {
    added.lines.push_back(end + 1);
  }
  return begin;
}

std::size_t Sources::add_place(std::string file, std::size_t line) {
  const std::size_t begin = add("", std::move(file));
  sources_.back().fixed = TextPlace{.line = line, .column = 1};
  return begin;
}

const Sources::Source& Sources::source(std::size_t offset) const {
  const auto next = std::upper_bound(sources_.begin(), sources_.end(), offset,
                                     [](std::size_t wanted, const Source& one) { return wanted < one.begin; });
  return *std::prev(next);
}

TextPlace Sources::place_in(const Source& source, std::size_t offset) {
  if (source.fixed) return *source.fixed;
  const std::size_t local = offset - source.begin;
  const auto next = std::upper_bound(source.lines.begin(), source.lines.end(), local);
  const std::size_t begin = *std::prev(next);
  return {.line = static_cast<std::size_t>(next - source.lines.begin()),
          .column = text_place(std::string_view(source.text).substr(begin), local - begin).column};
}

std::string Sources::place(std::size_t offset) const {
  const Source& found = source(offset);
  const TextPlace place = place_in(found, offset);
  return place.line == 0 ? found.file : place_text(found.file, place);
}

Error Sources::error(const char* code, std::size_t offset, const std::string& problem) const {
  const Source& found = source(offset);
  const TextPlace place = place_in(found, offset);
  if (place.line == 0) return {code, found.file + ": " + problem};
  return document_error(code, found.file, place, problem);
}

}  // namespace opshost::data::inventory
