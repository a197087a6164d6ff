#include <algorithm>
#include <charconv>

#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/ssh_arguments.hpp"
#include "bindings/data/yaml/value.hpp"

namespace opshost::data::inventory {

namespace {

using yaml::Node;
using yaml::NodeKind;

constexpr const char* kEncrypted = "__ansible_vault";
constexpr const char* kDecrypted = "__vault_value";

bool is_any(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, text);
}

/// True for an exponent without a sign, or after digits without a point.
bool has_bare_exponent(std::string_view number) {
  const std::size_t exponent = number.find_first_of("eE");
  if (exponent == std::string_view::npos) return false;
  const auto sign = number.substr(exponent + 1, 1);
  return (sign != "+" && sign != "-") || !number.substr(0, exponent).contains('.');
}

/// Like Ansible's YAML 1.1 reader: yes, no, on and off are booleans too.
Value scalar_of_ansible(const yaml::Tree& tree, const Node& node) {
  if (node.tag == "!vault" || node.tag == "!vault-encrypted") return ValueMap{{kEncrypted, node.text}};
  if (node.tag == "!unsafe") {
    if (is_template(node.text)) unsafe_templates().insert(node.text);
    return node.text;
  }
  if (node.style != yaml::Style::plain || !node.tag.empty()) return yaml::scalar_value(tree, node);
  if (is_any(node.text, {"yes", "Yes", "YES", "on", "On", "ON"})) return true;
  if (is_any(node.text, {"no", "No", "NO", "off", "Off", "OFF"})) return false;
  // Numbers that do not fit keep their digits, and these forms are text in YAML 1.1: "1e5", "0o17".
  const auto value = yaml::plain_value(node.text);
  const bool is_power = value && value->get_if<double>() != nullptr && has_bare_exponent(node.text);
  return !value || is_power || node.text.starts_with("0o") ? Value(node.text) : *value;
}

std::optional<std::int64_t> digits_value(std::string digits, int base) {
  std::erase(digits, '_');
  std::int64_t number = 0;
  const char* end = digits.data() + digits.size();
  const auto read = std::from_chars(digits.data(), end, number, base);
  return read.ec == std::errc{} && read.ptr == end && !digits.starts_with('-') ? std::optional(number) : std::nullopt;
}

/// An integer of YAML 1.1 without its sign: 0644, 0b11, 0xff, 1_000, or 1:30 in base 60.
std::optional<std::int64_t> old_integer(const std::string& text) {
  constexpr std::int64_t kLargestMinutes = std::int64_t{1} << 56U;
  if (text.empty() || text.front() < '0' || text.front() > '9') return std::nullopt;
  if (text.starts_with("0b") || text.starts_with("0x")) return digits_value(text.substr(2), text[1] == 'b' ? 2 : 16);
  if (text.front() == '0') return digits_value(text, 8);
  std::size_t colon = text.find(':');
  auto number = digits_value(text.substr(0, colon), 10);
  while (number && colon != std::string::npos) {
    const std::size_t begin = colon + 1;
    colon = text.find(':', begin);
    const std::string part = text.substr(begin, colon - begin);
    const auto seconds = part.size() <= 2 && !part.contains('_') ? digits_value(part, 10) : std::nullopt;
    if (!seconds || *seconds >= 60 || *number > kLargestMinutes) return std::nullopt;
    number = (*number * 60) + *seconds;
  }
  return number;
}

/// In a project, a template must print the number that Ansible prints. Elsewhere 0644 stays a text.
Value scalar_of_project(const yaml::Tree& tree, const Node& node) {
  if (node.style != yaml::Style::plain || !node.tag.empty()) return scalar_of_ansible(tree, node);
  const bool is_negative = node.text.starts_with('-');
  const auto number = old_integer(node.text.substr(is_negative || node.text.starts_with('+') ? 1 : 0));
  if (!number) return scalar_of_ansible(tree, node);
  return is_negative ? -*number : *number;
}

/// Call it after yaml::to_value, which limits how far aliases expand.
bool has_typed_keys(const yaml::Tree& tree, const Node& node) {
  const auto is_typed = [&tree](const yaml::Entry& entry) {
    const Node& key = *entry.first;
    const Value value = key.style == yaml::Style::plain && key.tag.empty() ? scalar_of_project(tree, key) : Value();
    return value.get_if<bool>() != nullptr || value.get_if<std::int64_t>() != nullptr ||
           has_typed_keys(tree, *entry.second);
  };
  return std::ranges::any_of(node.entries, is_typed) ||
         std::ranges::any_of(node.elements, [&tree](const Node* element) { return has_typed_keys(tree, *element); });
}

std::vector<Variable> variables_of(const Model& model, const yaml::Tree& tree, const Node& map, std::size_t base) {
  yaml::ScalarValue& scalar = model.project() == nullptr ? scalar_of_ansible : scalar_of_project;
  std::vector<Variable> list;
  if (std::any_of(map.entries.begin(), map.entries.end(),
                  [](const yaml::Entry& entry) { return yaml::is_merge(*entry.first); })) {
    const Value expanded = yaml::to_value(tree, map, scalar);
    const bool is_typed = has_typed_keys(tree, map);
    for (const auto& [name, value] : *expanded.get_if<ValueMap>()) {
      list.push_back({.name = name, .value = value, .offset = base + map.begin, .has_typed_keys = is_typed});
    }
    return list;
  }
  list.reserve(map.entries.size());
  for (const auto& [name, value] : map.entries) {
    list.push_back({.name = name->text, .value = yaml::to_value(tree, *value, scalar), .offset = base + name->begin});
    list.back().has_typed_keys = has_typed_keys(tree, *value);
  }
  return list;
}

bool is_nothing(const Node& node) {
  return node.kind == NodeKind::scalar && node.style == yaml::Style::plain &&
         is_any(node.text, {"", "~", "null", "Null", "NULL"});
}

bool is_text(const yaml::Tree& tree, const Node& node) {
  return node.kind == NodeKind::scalar && scalar_of_ansible(tree, node).get_if<std::string>() != nullptr;
}

/// Maximum nesting in the text. Model limits the nesting by name.
constexpr std::size_t kDeepestText = 50;

class YamlReader {
 public:
  YamlReader(Model& model, const yaml::Tree& tree) : model_(model), tree_(tree) {}

  void run() {
    for (const Node* document : tree_.documents()) {
      if (is_nothing(*document)) continue;
      if (document->kind != NodeKind::map) {
        fail(*document, "an inventory must be a map of groups: all: {hosts: ..., children: ...}");
      }
      check_is_no_plugin(*document);
      const Node* meta = member(*document, "_meta");
      for (const auto& [name, body] : document->entries) {
        if (meta == nullptr) group(*name, *body, 0);
        if (meta != nullptr && body != meta) group_of_script(*name, *body);
      }
      if (const Node* all = meta == nullptr ? nullptr : member(*meta, "hostvars")) host_variables(*all);
    }
  }

 private:
  [[noreturn]] void fail(const Node& node, const std::string& problem) const {
    model_.fail("inventory.syntax", node.begin, problem);
  }

  static const Node* member(const Node& map, std::string_view key) {
    const auto found = std::ranges::find_if(map.entries, [key](const auto& entry) { return entry.first->text == key; });
    return found == map.entries.end() ? nullptr : found->second;
  }

  /// In the JSON of a script a group may be a list of hosts, and an empty child has no entry.
  void group_of_script(const Node& name, const Node& body) {
    const std::size_t number = body.kind == NodeKind::list ? model_.group(name.text, name.begin) : group(name, body, 0);
    if (body.kind == NodeKind::list) hosts(number, body);
    model_.define_group(number, name.begin);
    for (const std::size_t child : model_.groups()[number].children) model_.define_group(child, name.begin);
  }

  /// Ansible ignores the variables of a host that is in no group.
  void host_variables(const Node& all) {
    if (all.kind != NodeKind::map) fail(all, "_meta.hostvars must be a map of hosts");
    for (const auto& [name, body] : all.entries) {
      const std::size_t number = model_.find_host(name->text);
      if (number == Model::npos) continue;
      if (body->kind != NodeKind::map)
        fail(*body, "the variables of the host " + in_quotes(name->text) + " must be a map");
      for (const auto& field : variables_of(model_, tree_, *body, 0)) model_.set_host_variable(number, field);
    }
  }

  void check_is_no_plugin(const Node& document) const {
    for (const auto& [name, body] : document.entries) {
      if (name->text != "plugin" || body->kind != NodeKind::scalar || is_nothing(*body)) continue;
      fail(*name, "this file configures Ansible's inventory plugin " + in_quotes(body->text) +
                      " and lists no hosts; export them with `ansible-inventory -i FILE --list --yaml`");
    }
  }

  std::size_t group(const Node& name, const Node& body, std::size_t depth) {
    if (depth > kDeepestText) fail(name, "groups nest deeper than " + std::to_string(kDeepestText) + " levels");
    const std::size_t number = model_.group(name.text, name.begin);
    // A child without a body may be mistyped, so it has to be defined elsewhere. Ansible takes it as empty.
    if (is_nothing(body)) {
      if (depth == 0 || model_.project() != nullptr) model_.define_group(number, name.begin);
      return number;
    }
    if (body.kind != NodeKind::map) fail(body, "the group " + in_quotes(name.text) + " must be a map");
    model_.define_group(number, name.begin);
    for (const auto& [key, value] : body.entries) part(number, name, *key, *value, depth);
    return number;
  }

  void part(std::size_t number, const Node& group_name, const Node& key, const Node& value, std::size_t depth) {
    if (is_nothing(value) && (key.text == "hosts" || key.text == "children" || key.text == "vars")) return;
    if (key.text == "hosts") return hosts(number, value);
    if (key.text == "children") return children(number, value, depth);
    if (key.text == "vars") return variables(number, value);
    fail(key, "the group " + in_quotes(group_name.text) + " has " + in_quotes(key.text) +
                  "; a group has hosts, children and vars");
  }

  void hosts(std::size_t number, const Node& list) {
    if (list.kind == NodeKind::list) {
      for (const Node* name : list.elements) {
        if (name->kind != NodeKind::scalar)
          fail(*name, "a host name must be a string; to set variables, write the hosts as a map");
        model_.add_hosts(number, name->text, name->begin);
      }
      return;
    }
    if (is_text(tree_, list)) {
      model_.add_hosts(number, list.text, list.begin);
      return;
    }
    if (list.kind != NodeKind::map) fail(list, "hosts must be a map or a list of names");
    for (const auto& [name, body] : list.entries) host(number, *name, *body);
  }

  void host(std::size_t number, const Node& name, const Node& body) {
    const auto added = model_.add_hosts(number, name.text, name.begin);
    if (is_nothing(body)) return;
    if (body.kind != NodeKind::map) fail(body, "the variables of the host " + in_quotes(name.text) + " must be a map");
    for (const auto& field : variables_of(model_, tree_, body, 0)) {
      for (const std::size_t one : added) model_.set_host_variable(one, field);
    }
  }

  void children(std::size_t number, const Node& map, std::size_t depth) {
    if (map.kind == NodeKind::list) {
      for (const Node* name : map.elements) {
        if (name->kind != NodeKind::scalar) fail(*name, "a group name must be a string");
        model_.add_child(number, model_.group(name->text, name->begin));
      }
      return;
    }
    if (is_text(tree_, map)) return model_.add_child(number, model_.group(map.text, map.begin));
    if (map.kind != NodeKind::map) fail(map, "children must be a map of groups, or a list of their names");
    for (const auto& [name, body] : map.entries) model_.add_child(number, group(*name, *body, depth + 1));
  }

  void variables(std::size_t number, const Node& map) {
    if (map.kind != NodeKind::map) fail(map, "vars must be a map");
    for (auto& variable : variables_of(model_, tree_, map, 0)) model_.set_variable(number, std::move(variable));
  }

  Model& model_;
  const yaml::Tree& tree_;
};

}  // namespace

Value decrypted_value(Value value) { return ValueMap{{kDecrypted, std::move(value)}}; }

bool has_encrypted(const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) return std::any_of(list->begin(), list->end(), has_encrypted);
  if (const auto* map = value.get_if<ValueMap>()) {
    return std::any_of(map->begin(), map->end(), [](const auto& field) {
      return field.first == kEncrypted || field.first == kDecrypted || has_encrypted(field.second);
    });
  }
  return false;
}

std::set<std::string>& unsafe_templates() {
  static std::set<std::string> templates;
  return templates;
}

void read_yaml(Model& model, const std::string& file) {
  const yaml::Tree tree(model.text(), file, model.project() != nullptr);
  YamlReader(model, tree).run();
}

void read_variables(Model& model, FileVariables& variables, std::string text, const std::string& file) {
  const std::size_t base = model.sources().add(std::move(text), file);
  try {
    const yaml::Tree tree(model.sources().text_at(base), file, model.project() != nullptr);
    const auto& documents = tree.documents();
    if (documents.size() > 1)
      tree.fail("data.syntax", *documents[1], "a second document begins here; Ansible reads one");
    variables.readable.push_back(file);
    if (documents.empty() || is_nothing(*documents.front())) return;
    const Node& map = *documents.front();
    if (map.kind != NodeKind::map) tree.fail("inventory.syntax", map, "a variable file must be a map: NAME: VALUE");
    for (auto& variable : variables_of(model, tree, map, base)) variables.variables.push_back(std::move(variable));
  } catch (const Error& error) {
    variables.problems.push_back(error);
  }
}

}  // namespace opshost::data::inventory
