#include "bindings/data/xml/editor.hpp"

#include <algorithm>

#include "bindings/data/xml/encoding.hpp"
#include "bindings/data/xml/search.hpp"
#include "bindings/data/xml/surgery.hpp"
#include "bindings/data/xml/tree.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

constexpr std::size_t kNone = std::string::npos;

bool is_equal(const Element& one, const Element& other, bool is_loose) {
  const auto same = [](const Attribute& a, const Attribute& b) { return a.name == b.name && a.value == b.value; };
  if (one.name != other.name || one.depth != other.depth ||
      !std::equal(one.attributes.begin(), one.attributes.end(), other.attributes.begin(), other.attributes.end(),
                  same)) {
    return false;
  }
  if (!is_loose) return one.text == other.text;
  const auto without_blanks = [](std::string text) {
    std::erase_if(text, [](char c) { return is_blank({&c, 1}); });
    return text;
  };
  return without_blanks(one.text) == without_blanks(other.text);
}

std::string shown(const Path& path, std::size_t steps) {
  return steps == 0 ? "the root element" : describe(Value(path.steps[steps - 1].text));
}

}  // namespace

struct Editor::Reading {
  Reading(std::string given, const std::string& file)
      : text(std::move(given)), source{.text = text, .file = file}, elements(read_elements(source)) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  ~Reading() = default;

  [[nodiscard]] std::size_t position(const Element& element) const {
    return static_cast<std::size_t>(&element - elements.data());
  }
  [[nodiscard]] bool has_elements(const Element& element) const { return element.next > position(element) + 1; }
  [[nodiscard]] const std::string& text_of(const Element& element) const {
    check_complete(source, element);
    check_decoded(source, element.is_undecoded, element.begin);
    return element.text;
  }

  const std::string text;
  const Source source;
  const std::vector<Element> elements;
};

Editor::Editor(std::string text, std::string file) : file_(std::move(file)) {
  refuse_wide_text(text, file_);
  if (text.starts_with(kUtf8Mark)) {
    mark_ = kUtf8Mark;
    text.erase(0, kUtf8Mark.size());
  }
  reading_ = std::make_unique<const Reading>(std::move(text), file_);
  const Encoding encoding = encoding_of(reading_->source);
  if (mark_.empty() || encoding.kind == Encoding::Kind::utf8 || is_ascii_text(reading_->text)) return;
  throw reading_->source.error(
      "data.syntax", 0,
      "the text has the byte order mark of UTF-8, but declares " + encoding.name + "; write encoding=\"UTF-8\" here");
}

Editor::~Editor() = default;

std::string Editor::text() const { return mark_ + reading_->text; }

const Element* Editor::find_only(const Path& path, std::size_t steps) const {
  const auto found = find_elements(reading_->source, reading_->elements, path, steps);
  if (found.size() < 2) return found.empty() ? nullptr : found.front();
  throw reading_->source.error("data.duplicate_key", found[1]->begin,
                               shown(path, steps) + " in the path matches both this element and an earlier one" +
                                   reading_->source.in_line(found[0]->begin) +
                                   "; choose one by an attribute, a child or its position: [name=value], [2]");
}

std::optional<std::string> Editor::get(const std::vector<std::string>& path) const {
  const Path parsed = parse_path(path);
  const Element* element = find_only(parsed, parsed.steps.size());
  if (element == nullptr) return std::nullopt;
  if (!parsed.attribute.empty()) {
    const Attribute* attribute = element->attribute(parsed.attribute);
    if (attribute == nullptr) return std::nullopt;
    check_decoded(reading_->source, attribute->is_undecoded, element->begin);
    return attribute->value;
  }
  if (!reading_->has_elements(*element)) return reading_->text_of(*element);
  throw reading_->source.error(
      "data.mismatch", element->begin,
      "<" + printable(element->name) + "> has elements inside it, not only a text; add the name of one to the path");
}

void Editor::set(const std::vector<std::string>& path, const std::string& value) {
  const Path parsed = parse_path(path);
  check_writable(value);
  const Element* element = find_only(parsed, parsed.steps.size());
  if (element == nullptr) return create(parsed, value);
  const auto& [text, source, elements] = *reading_;
  const std::size_t position = reading_->position(*element);
  std::vector<Element> expected = elements;
  if (!parsed.attribute.empty()) {
    const Attribute* known = element->attribute(parsed.attribute);
    if (known != nullptr && known->value == value && !known->is_undecoded) return;
    auto& attributes = expected[position].attributes;
    if (known == nullptr) {
      attributes.push_back({.name = parsed.attribute, .value = value});
    } else {
      attributes[static_cast<std::size_t>(known - element->attributes.data())].value = value;
    }
    return replace_if_right(with_attribute(source, *element, parsed.attribute, value), expected, kNone, element->begin);
  }
  if (reading_->has_elements(*element)) {
    throw source.refusal(element->begin, "<" + printable(element->name) +
                                             "> has elements inside it, which a text would replace; delete them first, "
                                             "or change it by hand");
  }
  check_complete(source, *element);
  if (element->text == value && !element->is_undecoded) return;
  expected[position].text = value;
  replace_if_right(with_text(source, *element, value), expected, kNone, element->begin);
}

void Editor::create(const Path& wanted, const std::string& value) {
  const auto& [text, source, elements] = *reading_;
  const Element* owner = nullptr;
  std::size_t known = wanted.steps.size();
  while (owner == nullptr) owner = find_only(wanted, --known);
  const Path path = path_to_create(source, elements, *owner, wanted, known);
  const std::size_t position = reading_->position(*owner);
  std::vector<Element> added;
  std::size_t last = 0;
  for (std::size_t i = known; i < path.steps.size(); ++i) {
    const std::size_t depth = owner->depth + 1 + i - known;
    last = added.size();
    added.push_back({.name = path.steps[i].name, .depth = depth});
    for (const Condition& condition : path.steps[i].conditions) {
      check_writable(condition.value);
      if (condition.kind == Condition::Kind::child) {
        added.push_back({.name = condition.name, .depth = depth + 1, .text = condition.value});
      } else {
        added[last].attributes.push_back({.name = condition.name, .value = condition.value});
      }
    }
  }
  if (path.attribute.empty()) {
    added[last].text = value;
  } else {
    added[last].attributes.push_back({.name = path.attribute, .value = value});
  }
  std::vector<Element> expected = elements;
  expected.insert(expected.begin() + static_cast<std::ptrdiff_t>(owner->next), added.begin(), added.end());
  replace_if_right(with_elements(source, elements, *owner, path, known, value), expected, position, owner->begin);
}

void Editor::erase(const std::vector<std::string>& path) {
  const Path parsed = parse_path(path);
  const Element* element = find_only(parsed, parsed.steps.size());
  if (element == nullptr) return;
  const auto& [text, source, elements] = *reading_;
  const std::size_t position = reading_->position(*element);
  std::vector<Element> expected = elements;
  if (!parsed.attribute.empty()) {
    const Attribute* attribute = element->attribute(parsed.attribute);
    if (attribute == nullptr) return;
    auto& attributes = expected[position].attributes;
    attributes.erase(attributes.begin() + (attribute - element->attributes.data()));
    return replace_if_right(without_attribute(source, *element, *attribute), expected, kNone, element->begin);
  }
  const auto begin = expected.begin() + static_cast<std::ptrdiff_t>(position);
  expected.erase(begin, expected.begin() + static_cast<std::ptrdiff_t>(element->next));
  std::size_t owner = position - 1;
  while (elements[owner].depth >= element->depth) --owner;
  replace_if_right(without_element(source, *element), expected, owner, element->begin);
}

std::vector<ElementInfo> Editor::list(const std::vector<std::string>& path) const {
  const Path parsed = parse_path(path);
  if (!parsed.attribute.empty()) {
    throw Error("usage.argument",
                "argument 1 \"path\": " + describe(Value("@" + parsed.attribute)) +
                    ": the path must name elements, not an attribute; each listed element has its attributes");
  }
  std::vector<ElementInfo> found;
  LineNumbers lines(reading_->text);
  for (const Element* element : find_elements(reading_->source, reading_->elements, parsed, parsed.steps.size())) {
    ElementInfo& info = found.emplace_back();
    info.name = element->name;
    info.line = lines.of(element->begin);
    if (!reading_->has_elements(*element)) info.text = reading_->text_of(*element);
    for (const Attribute& attribute : element->attributes) {
      check_decoded(reading_->source, attribute.is_undecoded, element->begin);
      info.attributes.emplace(attribute.name, attribute.value);
    }
  }
  return found;
}

void Editor::replace_if_right(std::string text, const std::vector<Element>& expected, std::size_t loose,
                              std::size_t offset) {
  std::unique_ptr<const Reading> changed;
  try {
    changed = std::make_unique<const Reading>(std::move(text), file_);
  } catch (const Error& error) {
    if (error.code() == "data.limit") throw;
  }
  bool is_right = changed && changed->elements.size() == expected.size();
  for (std::size_t i = 0; is_right && i < expected.size(); ++i) {
    const bool has_elements = i + 1 < expected.size() && expected[i + 1].depth > expected[i].depth;
    is_right = is_equal(expected[i], changed->elements[i], has_elements || i == loose);
  }
  if (!is_right) {
    throw reading_->source.refusal(offset, "the edit would not have the requested result; change it by hand");
  }
  reading_ = std::move(changed);
}

}  // namespace opshost::data::xml
