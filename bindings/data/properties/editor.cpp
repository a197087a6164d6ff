#include "bindings/data/properties/editor.hpp"

#include <algorithm>
#include <ranges>

#include "bindings/data/properties/entries.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::data::properties {

namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

Pairs pairs_of(const std::vector<Entry>& entries) {
  Pairs pairs;
  pairs.reserve(entries.size());
  for (const Entry& entry : entries) pairs.emplace_back(entry.name, entry.value);
  return pairs;
}

/// What is between name and value in the last entry, if it is usual: " = ".
std::string usual_separator(std::string_view text, const std::vector<Entry>& entries) {
  if (entries.empty()) return "=";
  const Entry& last = entries.back();
  const auto separator = text.substr(last.name_end, last.value_begin - last.name_end);
  const bool is_usual = last.has_separator && separator.find_first_not_of(" \t=:") == std::string_view::npos;
  return is_usual ? std::string(separator) : "=";
}

/// Ends the last entry, which goes on, with a blank line.
std::string closed(const std::string& text) {
  const std::string line_break(line_break_of(text));
  return text + (text.ends_with('\n') ? "" : line_break) + line_break;
}

/// A line after which names count only for a part of the file's readers.
struct Section {
  std::size_t begin;
  std::string problem;
};

/// Spring Boot starts a new document at a line "#---" or "!---". npos: none.
std::size_t last_document(std::string_view text) {
  std::size_t last = std::string_view::npos;
  for (std::size_t at = 0; at < text.size(); at = next_line(text, at)) {
    const auto line = trimmed(text.substr(at, next_line(text, at) - at));
    if (line == "#---" || line == "!---") last = at;
  }
  return last;
}

/// The section that the end of the text belongs to.
std::optional<Section> last_section(std::string_view text, const std::vector<Entry>& entries) {
  const std::size_t document = last_document(text);
  for (const Entry& entry : std::views::reverse(entries)) {
    const auto line = trimmed(text.substr(entry.begin, entry.end - entry.begin));
    const auto header = trimmed(line.substr(0, line.find_first_of("#;")));
    if (header.starts_with('[') && header.ends_with(']') && !header.contains('=')) {
      return Section{entry.begin,
                     "the section " + describe(Value(std::string(header))) + " of an INI file; use data.edit_ini"};
    }
    const bool is_condition = entry.name.starts_with("spring.config.activate.") || entry.name == "spring.profiles";
    if (is_condition && entry.begin > document) {
      return Section{document, "this document, which applies only with its " + entry.name + "; add the line by hand"};
    }
  }
  return std::nullopt;
}

}  // namespace

struct Editor::Reading {
  Reading(std::string given, const std::string& file)
      : text(std::move(given)), source{.text = text, .file = file}, entries(read_entries(source)) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  ~Reading() = default;

  const std::string text;
  const Source source;
  const Entries entries;
};

Editor::Editor(std::string text, std::string file) : file_(std::move(file)) {
  refuse_wide_text(text, file_);
  if (text.starts_with(kUtf8Mark)) {
    throw document_error("data.syntax", file_, {},
                         "the text begins with a byte order mark, which Java reads as part of the first name; save "
                         "it without one");
  }
  reading_ = std::make_unique<const Reading>(std::move(text), file_);
}

Editor::~Editor() = default;

std::string Editor::text() const { return reading_->text; }

std::optional<std::string> Editor::get(const std::string& name) const {
  const auto& all = reading_->entries.all;
  const auto last = std::find_if(all.rbegin(), all.rend(), [&](const Entry& entry) { return entry.name == name; });
  return last == all.rend() ? std::nullopt : std::optional(last->value);
}

std::optional<std::size_t> Editor::find_only(const std::string& name) const {
  const auto& all = reading_->entries.all;
  const auto has_name = [&](const Entry& entry) { return entry.name == name; };
  const auto first = std::find_if(all.begin(), all.end(), has_name);
  if (first == all.end()) return std::nullopt;
  const auto second = std::find_if(first + 1, all.end(), has_name);
  if (second == all.end()) return static_cast<std::size_t>(first - all.begin());
  const char* advice = last_section(reading_->text, all) ? "; the text has sections, so change the right line by hand"
                                                         : "; delete one of the two lines";
  throw reading_->source.error(
      "data.duplicate_key", second->begin,
      "the name " + describe(Value(name)) + " already appears above" + reading_->source.in_line(first->begin) + advice);
}

void Editor::set(const std::string& name, const std::string& value) {
  const auto& [text, source, entries] = *reading_;
  Pairs expected = pairs_of(entries.all);
  const auto known = find_only(name);
  if (!known) {
    if (const auto section = last_section(text, entries.all)) {
      throw source.refusal(section->begin,
                           "the new name " + describe(Value(name)) + " would be added to " + section->problem);
    }
    const std::string separator = usual_separator(text, entries.all);
    expected.emplace_back(name, value);
    const std::string line = written_name(name) + separator + written_value(value, true);
    return replace_if_right(with_line(entries.is_open ? closed(text) : text, line, line_break_of(text)), expected,
                            text.size());
  }
  const Entry& entry = entries.all[*known];
  if (entry.value == value) return;
  expected[*known].second = value;
  // A name without a value may have nothing behind it that separates.
  const bool needs_separator = entry.value.empty() && !entry.has_separator;
  const std::string written =
      (needs_separator ? "=" : "") + written_value(value, entry.has_separator || needs_separator);
  replace_if_right(with_cut(text, entry.value_begin, entry.value_end, written), expected, entry.begin);
}

void Editor::erase(const std::string& name) {
  const auto known = find_only(name);
  if (!known) return;
  const auto& [text, source, entries] = *reading_;
  const Entry& entry = entries.all[*known];
  Pairs expected = pairs_of(entries.all);
  expected.erase(expected.begin() + static_cast<std::ptrdiff_t>(*known));
  replace_if_right(with_cut(text, entry.begin, entry.end, ""), expected, entry.begin);
}

std::vector<Property> Editor::list() const {
  std::vector<Property> properties;
  LineNumbers lines(reading_->text);
  for (const Entry& entry : reading_->entries.all) {
    properties.push_back({.name = entry.name, .value = entry.value, .line = lines.of(entry.begin)});
  }
  return properties;
}

void Editor::replace_if_right(std::string text, const Pairs& expected, std::size_t offset) {
  std::unique_ptr<const Reading> changed;
  try {
    changed = std::make_unique<const Reading>(std::move(text), file_);
  } catch (const Error& error) {
    if (error.code() == "data.limit") throw;
  }
  if (!changed || pairs_of(changed->entries.all) != expected) {
    throw reading_->source.refusal(offset, "the change would alter another property too; change it by hand");
  }
  reading_ = std::move(changed);
}

}  // namespace opshost::data::properties
