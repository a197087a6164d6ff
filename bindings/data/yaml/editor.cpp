#include "bindings/data/yaml/editor.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "bindings/data/in_place.hpp"
#include "bindings/data/limits.hpp"
#include "bindings/data/yaml/json_style.hpp"
#include "bindings/data/yaml/surgery.hpp"
#include "bindings/data/yaml/value.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data::yaml {

namespace {

[[noreturn]] void bad_path(const Value& path, const std::string& problem) {
  throw Error("usage.argument", "argument 1 \"path\": " + describe(path) + ": " + problem);
}

/// "ports[2]" becomes "ports", 2.
void add_steps(const Value& path, std::string_view part, Path& steps) {
  const std::size_t bracket = std::min(part.find('['), part.size());
  if (bracket > 0) steps.emplace_back(std::string(part.substr(0, bracket)));
  part.remove_prefix(bracket);
  while (!part.empty()) {
    const std::size_t close = part.find(']');
    const auto digits = part.substr(1, close == std::string_view::npos ? close : close - 1);
    const bool is_position = close != std::string_view::npos && !digits.empty() && digits.size() < 9 &&
                             digits.find_first_not_of("0123456789") == std::string_view::npos && digits != "0";
    if (part.front() != '[' || !is_position) bad_path(path, "a position is [1], [2], ...");
    steps.emplace_back(static_cast<std::size_t>(std::stoul(std::string(digits))));
    part.remove_prefix(close + 1);
  }
}

Path steps_of_text(const Value& path, std::string_view text) {
  Path steps;
  while (true) {
    const std::size_t point = std::min(text.find('.'), text.size());
    if (point == 0) bad_path(path, "there is nothing between two dots");
    add_steps(path, text.substr(0, point), steps);
    if (point == text.size()) return steps;
    text.remove_prefix(point + 1);
  }
}

/// Sorts the names of maps, so that comparisons ignore their order.
Value sorted(const Value& value) {
  check_interrupt();
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList copy;
    for (const auto& element : *list) copy.push_back(sorted(element));
    return copy;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) {
    // Lua has only one kind of number.
    const auto* large = value.get_if<std::uint64_t>();
    if (large != nullptr && std::in_range<std::int64_t>(*large)) return static_cast<std::int64_t>(*large);
    const auto* number = value.get_if<double>();
    // NaN differs even from itself, so compare it as text.
    if (number != nullptr && std::isnan(*number)) return Opaque{.shown = ".nan"};
    const bool is_whole = number != nullptr && std::floor(*number) == *number && std::abs(*number) < 0x1p53;
    return is_whole ? Value(static_cast<std::int64_t>(*number)) : value;
  }
  ValueMap copy;
  for (const auto& [name, field] : *map) copy.emplace_back(name, sorted(field));
  std::sort(copy.begin(), copy.end(), [](const auto& one, const auto& other) { return one.first < other.first; });
  return copy;
}

/// The child at that step, of a Value or a const Value; nullptr if there is none.
template <typename AnyValue>
AnyValue* child_of(AnyValue& value, const Step& step) {
  if (const auto* name = std::get_if<std::string>(&step)) {
    auto* map = value.template get_if<ValueMap>();
    if (map == nullptr) return nullptr;
    const auto found = std::find_if(map->begin(), map->end(), [&](const auto& field) { return field.first == *name; });
    return found == map->end() ? nullptr : &found->second;
  }
  auto* list = value.template get_if<ValueList>();
  const std::size_t position = std::get<std::size_t>(step);
  return list == nullptr || position > list->size() ? nullptr : &(*list)[position - 1];
}

/// True if all comments are kept, in order, except inside the replaced or deleted part.
bool keeps_comments(const Tree& before, const Tree& after, const Edited& edited) {
  const auto now = after.comments();
  auto next = now.begin();
  for (const auto& comment : before.comments()) {
    if (comment.offset >= edited.own_begin && comment.offset < edited.own_end) continue;
    next = std::find_if(next, now.end(), [&](const Comment& one) { return one.text == comment.text; });
    if (next == now.end()) return false;
    ++next;
  }
  return true;
}

void erase_in(Value& root, const Path& path) {
  Value* owner = &root;
  for (std::size_t i = 0; i + 1 < path.size(); ++i) owner = child_of(*owner, path[i]);
  if (const auto* name = std::get_if<std::string>(&path.back())) {
    auto& map = *owner->get_if<ValueMap>();
    map.erase(std::find_if(map.begin(), map.end(), [&](const auto& field) { return field.first == *name; }));
  } else {
    auto& list = *owner->get_if<ValueList>();
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(std::get<std::size_t>(path.back()) - 1));
  }
}

/// The value to insert where the existing path ends: `value`, wrapped in the missing maps.
Value with_missing(const Path& path, std::size_t from, const Value& value, const Value& whole_path) {
  Value wrapped = value;
  for (std::size_t i = path.size(); i > from; --i) {
    if (const auto* name = std::get_if<std::string>(&path[i - 1])) {
      wrapped = Value(ValueMap{{*name, wrapped}});
    } else if (std::get<std::size_t>(path[i - 1]) == 1) {
      wrapped = Value(ValueList{wrapped});
    } else {
      bad_path(whole_path, "a position needs a list, and there is none");
    }
  }
  return wrapped;
}

/// The path as a list, with the names from `first` to `last` as one.
Value with_joined(const Path& steps, std::size_t first, std::size_t last, const std::string& joined) {
  ValueList list;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (i > first && i <= last) continue;
    const auto* name = i == first ? &joined : std::get_if<std::string>(&steps[i]);
    list.push_back(name != nullptr ? Value(*name) : Value(static_cast<std::int64_t>(std::get<std::size_t>(steps[i]))));
  }
  return list;
}

/// Refuses a path that leads nowhere while a map on its way has several of its steps as one name: "cluster.name".
void check_points(const Value& root, const Value& path, const Path& steps) {
  std::vector<const Value*> way{&root};
  for (const Step& step : steps) {
    const Value* next = child_of(*way.back(), step);
    if (next == nullptr) break;
    way.push_back(next);
  }
  if (way.size() > steps.size()) return;
  for (std::size_t first = 0; first < way.size(); ++first) {
    std::string joined;
    for (std::size_t last = first; last < steps.size() && std::holds_alternative<std::string>(steps[last]); ++last) {
      joined += (last > first ? "." : "") + std::get<std::string>(steps[last]);
      if (last == first || way[first]->field(joined) == nullptr) continue;
      bad_path(path, "the text has the name " + describe(Value(joined)) +
                         ", which contains dots; write the path as a list: " +
                         describe(with_joined(steps, first, last, joined)));
    }
  }
}

/// A "|" or ">" text at the very end, with no line break after it; nullptr: none. libfyaml reads it with a final line
/// break, PyYAML and Go without.
const Node* open_block(const Tree& tree) {
  if (tree.documents().empty() || tree.text().ends_with('\n')) return nullptr;
  const Node* last = tree.documents().back();
  while (!last->entries.empty() || !last->elements.empty()) {
    last = last->entries.empty() ? last->elements.back() : last->entries.back().second;
  }
  const bool is_block_text = last->style == Style::literal || last->style == Style::folded;
  return is_block_text && last->text.ends_with('\n') && last->end >= tree.text().size() ? last : nullptr;
}

Value value_of_text(const Tree& tree, Editor::Documents wanted) {
  const auto& documents = tree.documents();
  if (wanted == Editor::Documents::one) {
    if (documents.size() < 2) return only_document(tree);
    tree.fail("data.syntax", *documents[1], "a second document begins here; edit_yaml_all edits such a text");
  }
  ValueList values;
  for (const Node* document : documents) values.push_back(to_value(tree, *document));
  return values;
}

}  // namespace

Path parse_path(const Value& path) {
  if (const auto* text = path.get_if<std::string>(); text != nullptr && !text->empty()) {
    return steps_of_text(path, *text);
  }
  const auto* list = path.get_if<ValueList>();
  if (list == nullptr || list->empty()) bad_path(path, "expected \"a.b[1]\", or a list of names and positions");
  Path steps;
  for (const auto& step : *list) {
    const auto* name = step.get_if<std::string>();
    const auto* position = step.get_if<std::int64_t>();
    if (name != nullptr) {
      steps.emplace_back(*name);
    } else if (position != nullptr && *position >= 1) {
      steps.emplace_back(static_cast<std::size_t>(*position));
    } else {
      bad_path(path, "a step is a name or a position from 1");
    }
  }
  return steps;
}

struct Editor::Reading {
  Reading(std::string given, const std::string& file, Documents documents)
      : text(std::move(given)), tree(text, file), value(value_of_text(tree, documents)) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  ~Reading() = default;

  const std::string text;
  const Tree tree;
  const Value value;
};

Editor::Editor(std::string text, std::string file, Documents documents)
    : file_(std::move(file)), documents_(documents) {
  refuse_wide_text(text, file_);
  if (text.starts_with(kUtf8Mark)) {
    mark_ = kUtf8Mark;
    text.erase(0, kUtf8Mark.size());
  }
  reading_ = std::make_unique<const Reading>(std::move(text), file_, documents_);
}

Editor::~Editor() = default;

std::string Editor::text() const { return mark_ + reading_->text; }

Path Editor::steps_of(const Value& path) const {
  Path steps = parse_path(path);
  if (documents_ == Documents::all && !std::holds_alternative<std::size_t>(steps.front())) {
    bad_path(path, "begin with the position of the document: \"[2].spec.replicas\"");
  }
  if (path.get_if<std::string>() != nullptr) check_points(reading_->value, path, steps);
  return steps;
}

std::pair<const Node&, Path> Editor::in_document(const Path& path) const {
  const auto& documents = reading_->tree.documents();
  if (documents_ == Documents::one) return {*documents.front(), path};
  return {*documents[std::get<std::size_t>(path.front()) - 1], Path(path.begin() + 1, path.end())};
}

Edited Editor::with_document(const Value& value) const {
  const std::string& text = reading_->text;
  const bool is_first = reading_->tree.documents().empty();
  std::string added = text.empty() || text.ends_with('\n') ? "" : "\n";
  if (!is_first) added += "---\n";
  added += is_first && file_.ends_with(".json") ? JsonStyle().write(value, "") + "\n" : write(value);
  Edited edited{.text = text};
  const auto line_break = line_break_of(text);
  for (const char c : added) edited.text += c == '\n' ? line_break : std::string_view(&c, 1);
  return edited;
}

std::optional<Document> Editor::get(const Value& path) const {
  const Value* value = &reading_->value;
  for (const auto& step : steps_of(path)) {
    value = child_of(*value, step);
    if (value == nullptr) return std::nullopt;
  }
  return Document{*value};
}

void Editor::set(const Value& path, const Document& document) {
  const Value& value = document.value;
  const Path steps = steps_of(path);
  const Tree& tree = reading_->tree;
  Value expected = reading_->value;
  if (documents_ == Documents::one && tree.documents().empty()) {
    const Value whole = with_missing(steps, 0, value, path);
    return replace_if_right(with_document(whole), whole);
  }
  Value* at = &expected;
  std::size_t known = 0;
  while (known < steps.size()) {
    Value* next = child_of(*at, steps[known]);
    if (next == nullptr) break;
    at = next;
    ++known;
  }
  if (known == steps.size()) {
    *at = value;
    const auto [root, inside] = in_document(steps);
    return replace_if_right(replaced(tree, root, inside, value), expected);
  }
  const Value missing = with_missing(steps, known + 1, value, path);
  const auto* name = std::get_if<std::string>(&steps[known]);
  const Path owner(steps.begin(), steps.begin() + static_cast<std::ptrdiff_t>(known));
  if (auto* map = at->get_if<ValueMap>(); map != nullptr && name != nullptr) {
    map->emplace_back(*name, missing);
    const auto [root, inside] = in_document(owner);
    return replace_if_right(with_entry(tree, root, inside, *name, missing), expected);
  }
  if (auto* list = at->get_if<ValueList>(); list != nullptr && name == nullptr) {
    if (std::get<std::size_t>(steps[known]) != list->size() + 1) {
      bad_path(path, "the list has " + std::to_string(list->size()) + " elements");
    }
    list->push_back(missing);
    if (documents_ == Documents::all && owner.empty()) return replace_if_right(with_document(missing), expected);
    const auto [root, inside] = in_document(owner);
    return replace_if_right(with_element(tree, root, inside, missing), expected);
  }
  if (!at->is_null() || owner.empty()) bad_path(path, "the existing value is not a map or list that could hold it");
  *at = with_missing(steps, known, value, path);
  const Value grown = *at;
  const auto [root, inside] = in_document(owner);
  replace_if_right(replaced(tree, root, inside, grown), expected);
}

void Editor::erase(const Value& path) {
  const Path steps = steps_of(path);
  Value expected = reading_->value;
  const Value* at = &expected;
  for (const auto& step : steps) {
    at = child_of(*at, step);
    if (at == nullptr) return;
  }
  const auto [root, inside] = in_document(steps);
  if (inside.empty()) throw Error("data.edit", "a whole document cannot be deleted in place; delete its lines by hand");
  erase_in(expected, steps);
  replace_if_right(without(reading_->tree, root, inside), expected);
}

void Editor::replace_if_right(Edited edited, const Value& expected) {
  const Node* open = open_block(reading_->tree);
  const bool keeps_open = open != nullptr && (open->begin < edited.own_begin || open->begin >= edited.own_end);
  if (keeps_open && !edited.text.ends_with(std::string_view(reading_->text).substr(open->begin))) {
    throw Error("data.edit",
                "the text ends inside a block scalar, whose value a further line would change; end the text with a "
                "line break");
  }
  std::unique_ptr<const Reading> changed;
  try {
    changed = std::make_unique<const Reading>(std::move(edited.text), file_, documents_);
    if (open_block(changed->tree) != nullptr && !keeps_open) {
      changed =
          std::make_unique<const Reading>(changed->text + std::string(line_break_of(changed->text)), file_, documents_);
    }
  } catch (const Error& error) {
    if (error.code() == "data.limit") throw;
  }
  if (!changed || sorted(changed->value) != sorted(expected)) {
    throw Error("data.edit",
                "the change cannot be made in place without changing something else (an anchor, an alias, an "
                "unusual style); change it by hand");
  }
  if (!keeps_comments(reading_->tree, changed->tree, edited)) {
    throw Error("data.edit", "the change cannot be made in place without losing a comment; change it by hand");
  }
  reading_ = std::move(changed);
}

}  // namespace opshost::data::yaml
