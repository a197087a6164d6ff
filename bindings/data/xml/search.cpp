#include "bindings/data/xml/search.hpp"

#include <algorithm>

#include "bindings/data/xml/encoding.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

using Elements = std::vector<Element>;

std::vector<const Element*> children_of(const Elements& elements, const Element& parent) {
  std::vector<const Element*> children;
  for (auto i = static_cast<std::size_t>(&parent - elements.data()) + 1; i < parent.next; i = elements[i].next) {
    children.push_back(&elements[i]);
  }
  return children;
}

bool has_child(const Elements& elements, const Element& parent, std::string_view name) {
  return std::ranges::any_of(children_of(elements, parent), [&](const Element* child) { return child->name == name; });
}

bool meets(const Source& source, const Elements& elements, const Element& element, const Condition& condition) {
  const auto equals = [&](std::string_view value, bool is_undecoded) {
    check_decoded(source, is_undecoded && !is_ascii_text(condition.value), element.begin);
    return value == condition.value;
  };
  const Attribute* attribute = condition.kind == Condition::Kind::child ? nullptr : element.attribute(condition.name);
  if (attribute != nullptr) return equals(attribute->value, attribute->is_undecoded);
  if (condition.kind == Condition::Kind::attribute) return false;
  // Hadoop and Maven ignore the blanks around a text.
  return std::ranges::any_of(children_of(elements, element), [&](const Element* child) {
    return child->name == condition.name &&
           (equals(child->text, child->is_undecoded) || trimmed(child->text) == condition.value);
  });
}

/// The children that match a step, whatever its position.
std::vector<const Element*> matching(const Source& source, const Elements& elements, const Element& parent,
                                     const Step& step) {
  auto children = children_of(elements, parent);
  std::erase_if(children, [&](const Element* child) {
    return (step.name != "*" && child->name != step.name) ||
           !std::ranges::all_of(step.conditions,
                                [&](const Condition& one) { return meets(source, elements, *child, one); });
  });
  return children;
}

/// XPath begins with the root element, and these paths below it.
void check_first_step(const Elements& elements, const Path& path) {
  if (path.steps.empty() || path.steps.front().text.starts_with("./")) return;
  const Element& root = elements.front();
  const std::string& name = path.steps.front().name;
  const bool is_root = name == root.name || name == root.name.substr(root.name.find(':') + 1);
  if (!is_root || has_child(elements, root, name)) return;
  throw Error("usage.argument", "argument 1 \"path\": " + describe(Value(path.steps.front().text)) +
                                    " is the root element, and a path begins below it; leave this step out, or write " +
                                    describe(Value("./" + path.steps.front().text)) + " for a child of that name");
}

/// Whether [name=value] of a new element is an attribute or a child. `next`: the step after it, or nullptr.
Condition::Kind kind_in_text(const Elements& elements, const Step& step, const std::string& name, const Step* next) {
  bool is_child = false;
  for (const Element& element : elements) {
    if (element.name != step.name) continue;
    if (element.attribute(name) != nullptr) return Condition::Kind::attribute;
    is_child = is_child || has_child(elements, element, name);
  }
  if (!is_child && next != nullptr) {
    // The first dependency of a pom.xml, which has an <artifactId> of its own and no attributes below its root.
    const auto has_attributes = [](const Element& one) { return one.depth > 0 && !one.attributes.empty(); };
    const auto has_name = [&](const Element& one) { return one.name == name; };
    // Hadoop's *-site.xml files are installed without any property.
    const bool is_hadoop =
        elements.front().name == "configuration" && step.name == "property" && name == "name" && next->name == "value";
    is_child = is_hadoop || (std::ranges::none_of(elements, has_attributes) && std::ranges::any_of(elements, has_name));
  }
  return is_child ? Condition::Kind::child : Condition::Kind::attribute;
}

}  // namespace

void check_decoded(const Source& source, bool is_undecoded, std::size_t offset) {
  if (!is_undecoded) return;
  throw source.error("data.mismatch", offset,
                     "this element has characters in " + encoding_of(source).name +
                         ", of which only ASCII is decoded; convert the text to UTF-8 to read them");
}

std::vector<const Element*> find_elements(const Source& source, const Elements& elements, const Path& path,
                                          std::size_t count) {
  check_first_step(elements, path);
  std::vector<const Element*> found{&elements.front()};
  for (std::size_t i = 0; i < count; ++i) {
    const Step& step = path.steps[i];
    std::vector<const Element*> below;
    for (const Element* parent : found) {
      const auto children = matching(source, elements, *parent, step);
      if (children.empty() || step.position != 0 || step.name == "*") check_complete(source, *parent);
      if (step.position == 0) {
        below.insert(below.end(), children.begin(), children.end());
      } else if (step.position <= children.size()) {
        below.push_back(children[step.position - 1]);
      }
    }
    found = std::move(below);
  }
  return found;
}

Path path_to_create(const Source& source, const Elements& elements, const Element& owner, Path path,
                    std::size_t first) {
  for (std::size_t i = first; i < path.steps.size(); ++i) {
    Step& step = path.steps[i];
    const Step* next = i + 1 < path.steps.size() ? &path.steps[i + 1] : nullptr;
    const std::string shown = describe(Value(step.text));
    if (step.name == "*") {
      throw Error("usage.argument", "argument 1 \"path\": no element matches \"*\", and a new one needs a name");
    }
    const std::size_t count = i == first ? matching(source, elements, owner, step).size() : 0;
    if (step.position > count + 1) {
      throw Error("usage.argument",
                  "argument 1 \"path\": " + shown + ": the next free position is " + std::to_string(count + 1));
    }
    for (Condition& condition : step.conditions) {
      if (condition.kind == Condition::Kind::either)
        condition.kind = kind_in_text(elements, step, condition.name, next);
      if (condition.kind != Condition::Kind::child) continue;
      if (next == nullptr ? !path.attribute.empty() : next->name != condition.name) continue;
      throw source.refusal(owner.begin, "no element matches " + shown + ", and a new one would have the child <" +
                                            printable(condition.name) +
                                            ">; end the path with the name of another child, for the value");
    }
  }
  return path;
}

}  // namespace opshost::data::xml
