#include "bindings/data/inventory/model.hpp"

#include <algorithm>
#include <charconv>

#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/limits.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::data::inventory {

namespace {

/// Maximum nesting of groups. Deeper nesting is a mistake, and many functions recurse over it.
constexpr std::size_t kDeepest = 100;

/// Limits the memory that a mistyped range or a malicious file can take. It also keeps the linear search for variables
/// fast.
constexpr std::size_t kMostHosts = 100'000;
constexpr std::size_t kMostGroups = 10'000;
constexpr std::size_t kMostVariables = 1'000;
constexpr std::size_t kMostHostVariables = 1'000'000;
constexpr std::size_t kMostVariableBytes = std::size_t{256} << 20U;

/// About the memory that a value takes.
std::size_t bytes_of(const Value& value) {
  std::size_t bytes = sizeof(Value);
  if (const auto* text = value.get_if<std::string>()) bytes += text->size();
  if (const auto* list = value.get_if<ValueList>()) {
    for (const Value& element : *list) bytes += bytes_of(element);
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    for (const auto& [name, field] : *map) bytes += name.size() + bytes_of(field);
  }
  return bytes;
}

/// Ansible's name for the hosts without another group.
constexpr const char* kUngrouped = "ungrouped";

/// The port in "web1:2222", as Ansible reads it. The colons of a range are in brackets; an IPv6 address has more than
/// one colon.
std::string_view port_of(std::string_view name) {
  const std::size_t colon = name.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || name.find_first_of(":]", colon + 1) != std::string_view::npos)
    return {};
  const auto port = name.substr(colon + 1);
  const auto before = name.substr(0, colon);
  const bool is_only = std::count(before.begin(), before.end(), ':') == 0 || before.ends_with(']');
  const bool is_number =
      !port.empty() && port.size() <= 5 && port.find_first_not_of("0123456789") == std::string_view::npos;
  return is_only && is_number ? port : std::string_view();
}

}  // namespace

std::string in_quotes(std::string_view name) { return describe(Value(std::string(name))); }

bool is_ungrouped(const Model& model, const Host& host) {
  return std::all_of(host.groups.begin(), host.groups.end(),
                     [&](std::size_t group) { return group == 0 || model.groups()[group].name == kUngrouped; });
}

Model::Model(std::string file, std::optional<AnsibleProject> project)
    : file_(std::move(file)), project_(std::move(project)) {
  groups_.push_back({.name = "all", .is_defined = true});
  group_numbers_.emplace("all", 0);
}

void Model::begin_text(std::string text, const std::string& file, bool is_vault) {
  base_ = sources_.add(std::move(text), file);
  is_vault_ = is_vault;
}

Variable Model::stored(Variable variable) const {
  variable.offset += base_;
  if (is_vault_) variable.value = decrypted_value(std::move(variable.value));
  return variable;
}

std::optional<Value> Model::merged(const Value& earlier, const Value& later) const {
  return project_ && project_->merges_dicts ? merged_dicts(earlier, later) : std::nullopt;
}

bool Model::defines(std::string_view name) const {
  const auto has_it = [name](const auto& owner) {
    return std::ranges::contains(owner.variables, name, &Variable::name);
  };
  const auto is_in_files = [&has_it](const auto& entry) { return has_it(entry.second); };
  return std::ranges::any_of(groups_, has_it) || std::ranges::any_of(hosts_, has_it) ||
         std::ranges::any_of(group_files_, is_in_files) || std::ranges::any_of(host_files_, is_in_files);
}

void Model::fail(const char* code, std::size_t offset, const std::string& problem) const {
  throw sources_.error(code, base_ + offset, problem);
}

void Model::fail_limit(std::size_t offset, std::size_t most, const char* of_what) const {
  fail("data.limit", offset, "there are more than " + std::to_string(most) + " " + of_what);
}

void Model::count_name(std::size_t offset) {
  check_interrupt();
  if (++names_ > kMostParts) fail_limit(offset, kMostParts, "names of hosts and groups, with repetitions");
}

/// A range copies a variable for each of its hosts.
void Model::count_bytes(const Variable& variable) {
  check_interrupt();
  variable_bytes_ += variable.name.size() + bytes_of(variable.value);
  if (variable_bytes_ > kMostVariableBytes) fail_limit(variable.offset, kMostVariableBytes, "bytes of variables");
}

void Model::check_name(std::string_view name, std::string_view forbidden, const char* of_what,
                       std::size_t offset) const {
  if (const std::size_t blank = find_false_blank(name); blank != std::string_view::npos) {
    fail("inventory.syntax", offset, in_quotes(name) + ": " + false_blank_problem(name.substr(blank)));
  }
  if (!name.empty() && name.find_first_of(forbidden) == std::string_view::npos) return;
  fail("inventory.syntax", offset, in_quotes(name) + " is not a valid name for a " + of_what);
}

std::size_t Model::group(std::string_view name, std::size_t offset) {
  count_name(offset);
  const auto [entry, is_new] = group_numbers_.try_emplace(std::string(name), groups_.size());
  if (is_new) {
    check_name(name, " \t,!&@*?[]:=", "group", offset);
    groups_.push_back({.name = std::string(name), .offset = base_ + offset});
    if (groups_.size() > kMostGroups) fail_limit(offset, kMostGroups, "groups");
  }
  return entry->second;
}

void Model::define_group(std::size_t group, std::size_t offset) {
  if (groups_[group].is_defined) return;
  groups_[group].offset = base_ + offset;
  groups_[group].is_defined = true;
  for (const std::size_t parent : groups_[group].parents) groups_[parent].linked.push_back(group);
}

void Model::add_child(std::size_t parent, std::size_t child) {
  auto& children = groups_[parent].children;
  if (std::ranges::contains(children, child)) return;
  children.push_back(child);
  if (groups_[child].is_defined) groups_[parent].linked.push_back(child);
  groups_[child].parents.push_back(parent);
}

void Model::set_priority(std::size_t group, const Variable& variable) {
  const auto* number = variable.value.get_if<std::int64_t>();
  const auto* text = variable.value.get_if<std::string>();
  std::int64_t priority = number == nullptr ? 0 : *number;
  if (text != nullptr) {
    const auto read = std::from_chars(text->data(), text->data() + text->size(), priority);
    if (text->empty() || read.ptr != text->data() + text->size() || read.ec != std::errc{}) text = nullptr;
  }
  if (number == nullptr && text == nullptr) {
    fail("inventory.value", variable.offset,
         variable.name + " of the group " + in_quotes(groups_[group].name) + " is " + describe(variable.value) +
             "; expected a whole number");
  }
  groups_[group].priority = priority;
}

void Model::set_variable(std::size_t group, Variable variable) {
  if (variable.name == "ansible_group_priority") return set_priority(group, variable);
  count_bytes(variable);
  auto& variables = groups_[group].variables;
  const auto known =
      std::find_if(variables.begin(), variables.end(), [&](const auto& one) { return one.name == variable.name; });
  if (known == variables.end() && variables.size() == kMostVariables)
    fail_limit(variable.offset, kMostVariables, "variables of a group");
  Variable added = stored(std::move(variable));
  // Moves the variable to the end: if two names mean the same thing, the later one wins.
  if (known != variables.end()) {
    if (auto both = merged(known->value, added.value)) added.value = *std::move(both);
    variables.erase(known);
  }
  variables.push_back(std::move(added));
}

std::size_t Model::host(const std::string& name, std::size_t offset) {
  count_name(offset);
  const auto [entry, is_new] = host_numbers_.try_emplace(name, hosts_.size());
  if (is_new) {
    check_name(name, " \t,;!&@*?[]=\n", "host", offset);
    hosts_.push_back({.name = name, .offset = base_ + offset});
    if (hosts_.size() > kMostHosts) fail_limit(offset, kMostHosts, "hosts");
  }
  return entry->second;
}

std::vector<std::size_t> Model::add_hosts(std::size_t group, std::string_view pattern, std::size_t offset) {
  if (const auto port = port_of(pattern); !port.empty()) {
    const std::size_t known = hosts_.size();
    const auto numbers = add_hosts(group, pattern.substr(0, pattern.size() - port.size() - 1), offset);
    std::int64_t value = 0;
    std::from_chars(port.data(), port.data() + port.size(), value);
    const Variable variable{.name = "ansible_port", .value = value, .offset = offset};
    // Ansible ignores the port if the host was named before.
    for (const std::size_t number : numbers) {
      if (number >= known) set_host_variable(number, variable);
    }
    return numbers;
  }
  std::string problem;
  const auto names = expand_ranges(pattern, problem);
  if (names.empty()) fail("inventory.syntax", offset, in_quotes(pattern) + ": " + problem);
  std::vector<std::size_t> numbers;
  numbers.reserve(names.size());
  for (const auto& name : names) {
    const std::size_t number = host(name, offset);
    numbers.push_back(number);
    auto& groups = hosts_[number].groups;
    if (std::ranges::contains(groups, group)) continue;
    groups.push_back(group);
    groups_[group].hosts.push_back(number);
  }
  return numbers;
}

void Model::set_host_variable(std::size_t number, const Variable& variable) {
  count_bytes(variable);
  auto& variables = hosts_[number].variables;
  const auto known =
      std::find_if(variables.begin(), variables.end(), [&](const auto& one) { return one.name == variable.name; });
  Variable added = stored(variable);
  if (known != variables.end()) {
    if (auto both = merged(known->value, added.value)) added.value = *std::move(both);
    variables.erase(known);
  } else if (variables.size() == kMostVariables) {
    fail_limit(variable.offset, kMostVariables, "variables of a host");
  } else if (++host_variables_ > kMostHostVariables) {
    fail_limit(variable.offset, kMostHostVariables, "variables of all hosts together");
  }
  variables.push_back(std::move(added));
}

/// If the inventory has a group "ungrouped", it gets exactly the hosts without another group.
void Model::settle_ungrouped() {
  const std::size_t group = find_group(kUngrouped);
  if (group == npos) return;
  groups_[group].hosts.clear();
  for (std::size_t number = 0; number < hosts_.size(); ++number) {
    std::erase(hosts_[number].groups, group);
    if (!is_ungrouped(*this, hosts_[number])) continue;
    hosts_[number].groups.push_back(group);
    groups_[group].hosts.push_back(number);
  }
}

/// Depth first. `way` is the path to the group, for the message about a cycle.
void Model::visit(std::size_t number, std::vector<Visit>& visits, std::vector<std::size_t>& way) {
  if (way.size() > kDeepest) {
    fail("inventory.circle", groups_[number].offset, "groups nest deeper than " + std::to_string(kDeepest) + " levels");
  }
  way.push_back(number);
  visits[number] = Visit::open;
  for (const std::size_t child : groups_[number].children) {
    if (visits[child] == Visit::open) {
      std::string circle;
      for (auto step = std::find(way.begin(), way.end(), child); step != way.end(); ++step) {
        circle += groups_[*step].name + " -> ";
      }
      fail("inventory.circle", groups_[child].offset, "groups contain each other: " + circle + groups_[child].name);
    }
    if (visits[child] == Visit::none) visit(child, visits, way);
  }
  visits[number] = Visit::done;
  way.pop_back();
}

void Model::add_settings() {
  if (!project_) return;
  for (const auto& setting : project_->settings) {
    settings_.push_back(
        {.name = setting.name, .value = setting.value, .offset = sources_.add_place(setting.file, setting.line)});
  }
}

void Model::finish() {
  base_ = 0;
  add_settings();
  for (const auto& group : groups_) {
    if (group.is_defined) continue;
    std::vector<std::string> defined;
    for (const auto& other : groups_) {
      if (other.is_defined) defined.push_back(other.name);
    }
    fail("inventory.unknown_group", group.offset,
         "undefined group " + in_quotes(group.name) + did_you_mean(group.name, defined));
  }
  auto& linked = groups_[0].linked;
  const auto listed = std::ssize(linked);
  for (std::size_t i = 1; i < groups_.size(); ++i) {
    if (groups_[i].parents.empty()) add_child(0, i);
  }
  std::stable_sort(linked.begin() + listed, linked.end(),
                   [&](std::size_t one, std::size_t other) { return groups_[one].offset < groups_[other].offset; });
  settle_ungrouped();
  std::vector<Visit> visits(groups_.size(), Visit::none);
  std::vector<std::size_t> way;
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    if (visits[i] == Visit::none) visit(i, visits, way);
  }
  // Without cycles this ends after as many rounds as there are levels.
  for (bool changed = true; changed;) {
    changed = false;
    for (const auto& group : groups_) {
      for (const std::size_t child : group.children) {
        if (groups_[child].depth > group.depth) continue;
        groups_[child].depth = group.depth + 1;
        changed = true;
      }
    }
  }
}

const FileVariables* Model::files_of_group(const std::string& name) const {
  const auto found = group_files_.find(name);
  return found == group_files_.end() ? nullptr : &found->second;
}

const FileVariables* Model::files_of_host(const std::string& name) const {
  const auto found = host_files_.find(name);
  return found == host_files_.end() ? nullptr : &found->second;
}

std::size_t Model::find_host(std::string_view name) const {
  const auto found = host_numbers_.find(std::string(name));
  return found == host_numbers_.end() ? npos : found->second;
}

std::size_t Model::find_group(std::string_view name) const {
  const auto found = group_numbers_.find(std::string(name));
  return found == group_numbers_.end() ? npos : found->second;
}

std::vector<std::string> Model::host_names() const {
  std::vector<std::string> names;
  for (const auto& host : hosts_) names.push_back(host.name);
  return names;
}

std::vector<std::string> Model::group_names() const {
  std::vector<std::string> names;
  for (const auto& group : groups_) names.push_back(group.name);
  return names;
}

}  // namespace opshost::data::inventory
