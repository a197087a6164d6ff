#include "bindings/data/inventory/resolver.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>
#include <tuple>

#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/ssh_arguments.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data::inventory {

namespace {

/// Maximum number of jump hosts in a row.
constexpr std::size_t kMostHops = 16;

struct FieldNames {
  std::string_view plain;
  std::string_view in_project;  ///< empty: only Ansible's names set the field
  std::array<std::string_view, 3> of_ansible;
};

constexpr std::array<FieldNames, 7> kFields{
    {{.plain = "address", .in_project = "", .of_ansible = {"ansible_host", "ansible_ssh_host"}},
     {.plain = "port", .in_project = "", .of_ansible = {"ansible_port", "ansible_ssh_port"}},
     {.plain = "user", .in_project = "", .of_ansible = {"ansible_user", "ansible_ssh_user"}},
     {.plain = "key", .in_project = "", .of_ansible = {"ansible_private_key_file", "ansible_ssh_private_key_file"}},
     {.plain = "known_hosts", .in_project = "opshost_known_hosts", .of_ansible = {}},
     {.plain = "password",
      .in_project = "opshost_password",
      .of_ansible = {"ansible_password", "ansible_ssh_pass", "ansible_ssh_password"}},
     {.plain = "via", .in_project = "opshost_via", .of_ansible = {}}}};

bool is_null(const Variable* variable) { return variable == nullptr || variable->value.is_null(); }

/// Lua has one type of number, so 8.0 and 8 are the same there.
void find_whole_floats(const Value& value, const std::string& path, InventoryHost& host) {
  if (const auto* number = value.get_if<double>(); number != nullptr && std::trunc(*number) == *number) {
    if (!host.whole_floats) host.whole_floats.emplace();
    host.whole_floats->push_back(path);
  } else if (const auto* list = value.get_if<ValueList>()) {
    for (std::size_t i = 0; i < list->size(); ++i) find_whole_floats((*list)[i], path + "." + std::to_string(i), host);
  } else if (const auto* map = value.get_if<ValueMap>()) {
    const auto prefix = path + ".";
    for (const auto& [name, member] : *map) find_whole_floats(member, prefix + name, host);
  }
}

/// A Lua table has no order.
void find_key_orders(const Value& value, const std::string& path, InventoryHost& host) {
  if (const auto* list = value.get_if<ValueList>()) {
    for (std::size_t i = 0; i < list->size(); ++i) find_key_orders((*list)[i], path + "." + std::to_string(i), host);
  } else if (const auto* map = value.get_if<ValueMap>()) {
    const auto prefix = path + ".";
    std::vector<std::string> order{path};
    for (const auto& [name, member] : *map) {
      order.push_back(name);
      find_key_orders(member, prefix + name, host);
    }
    if (map->size() < 2) return;
    if (!host.key_orders) host.key_orders.emplace();
    host.key_orders->push_back(std::move(order));
  }
}

/// Notes what templates need to know about a variable as it is written, and its Lua value does not show.
void note_written_form(const Variable& variable, InventoryHost& host) {
  find_key_orders(variable.value, variable.name, host);
  if (variable.has_typed_keys) {
    if (!host.typed_keys) host.typed_keys.emplace();
    host.typed_keys->push_back(variable.name);
  }
  if (variable.spelling.empty()) return;
  if (!host.spellings) host.spellings.emplace();
  (*host.spellings)[variable.name] = variable.spelling;
}

/// A null in `vars` becomes nil in Lua, like a variable that does not exist.
void note_nulls(InventoryHost& host) {
  for (const auto& [name, value] : host.vars) {
    if (!value.is_null()) continue;
    if (!host.nulls) host.nulls.emplace();
    host.nulls->push_back(name);
  }
}

}  // namespace

void Resolver::add_with_parents(std::size_t group, std::vector<std::size_t>& around) const {
  if (std::ranges::contains(around, group)) return;
  around.push_back(group);
  for (const std::size_t parent : model_.groups()[group].parents) add_with_parents(parent, around);
}

void Resolver::add_files(const FileVariables* files, Inherited& common) {
  if (files == nullptr) return;
  common.files.push_back(files);
  for (const auto& variable : files->variables) common.variables.push_back(&variable);
}

/// In Ansible's order (VARIABLE_PRECEDENCE): first the inventory's own variables, "all" before other groups; then the
/// files in group_vars/, again "all" first. Inner groups override outer ones, then higher priority wins, then the order
/// of names. Among the files of the other groups, the layer counts before the group.
const Resolver::Inherited& Resolver::inherited(const Host& host) {
  const auto [entry, is_new] = inherited_.try_emplace(host.groups);
  Inherited& common = entry->second;
  if (!is_new) return common;
  std::vector<std::size_t> around{0};
  for (const std::size_t group : host.groups) add_with_parents(group, around);
  const auto& all = model_.groups();
  std::sort(around.begin(), around.end(), [&](std::size_t one, std::size_t other) {
    return std::tie(all[one].depth, all[one].priority, all[one].name) <
           std::tie(all[other].depth, all[other].priority, all[other].name);
  });
  for (const std::size_t group : around) {
    common.groups.push_back(all[group].name);
    for (const auto& variable : all[group].variables) common.variables.push_back(&variable);
  }
  add_files(model_.files_of_group(all[0].name), common);
  const auto before_groups = std::ssize(common.variables);
  for (const std::size_t group : around) {
    if (group != 0) add_files(model_.files_of_group(all[group].name), common);
  }
  const bool has_ungrouped = std::ranges::contains(common.groups, "ungrouped");
  if (!has_ungrouped && is_ungrouped(model_, host)) add_files(model_.files_of_group("ungrouped"), common);
  std::stable_sort(common.variables.begin() + before_groups, common.variables.end(),
                   [](const Variable* one, const Variable* other) { return one->layer < other->layer; });
  return common;
}

void Resolver::check_files(const InventoryHost& host, const FileVariables& files) const {
  if (!files.problems.empty()) throw Error(files.problems.front());
  if (files.encrypted.empty() || !files.readable.empty()) return;
  if (files.is_left_out) {
    throw document_error("inventory.encrypted", files.encrypted.front(), {},
                         "the content of this vault was left out of the bundle, and may have connection settings for " +
                             in_quotes(host.name) + "; copy the original vault over this file");
  }
  throw document_error("inventory.encrypted", files.encrypted.front(), {},
                       "the file is encrypted by ansible-vault and may have connection settings for " +
                           in_quotes(host.name) + "; give its password with --vault-password-file");
}

const Variable* Resolver::combined(const Variable* earlier, const Variable* later) const {
  if (earlier == nullptr) return later;
  if (const auto known = merged_.find({earlier, later}); known != merged_.end()) return &known->second;
  auto value = model_.merged(earlier->value, later->value);
  if (!value) return later;
  Variable both{.name = later->name, .value = *std::move(value), .offset = later->offset, .merge = merged_.size() + 1};
  both.has_typed_keys = earlier->has_typed_keys || later->has_typed_keys;
  return &merged_.emplace(std::pair(earlier, later), std::move(both)).first->second;
}

Resolver::Variables Resolver::variables_of(const Host& host, const Inherited& common) const {
  Variables last;
  std::size_t rank = 0;
  const auto take = [&](const Variable& variable, bool is_inherited) {
    Ranked& entry = last[variable.name];
    entry = {.variable = combined(entry.variable, &variable), .rank = ++rank, .is_inherited = is_inherited};
  };
  for (const Variable* variable : common.variables) take(*variable, true);
  for (const auto& variable : host.variables) take(variable, false);
  if (const FileVariables* files = model_.files_of_host(host.name)) {
    for (const auto& variable : files->variables) take(variable, false);
  }
  const auto is_set = [&](const std::string& name) { return last.contains(name) && !is_null(last.at(name).variable); };
  for (std::size_t i = 0; i < model_.settings().size(); ++i) {
    const Variable& setting = model_.settings()[i];
    if (is_set(setting.name) || std::ranges::any_of(model_.project()->settings[i].unless, is_set)) continue;
    last[setting.name] = {.variable = &setting, .rank = 0, .is_inherited = true};
  }
  return last;
}

Value Resolver::written(const Host& host) {
  const Inherited& common = inherited(host);
  ValueMap values;
  ValueMap plain_secrets;
  ValueMap origins;
  InventoryHost forms;
  for (const auto& [name, ranked] : variables_of(host, common)) {
    const Value& value = ranked.variable->value;
    values.emplace_back(name, value);
    const auto merge = static_cast<std::int64_t>(ranked.variable->merge);
    origins.emplace_back(name, merge == 0 ? static_cast<std::int64_t>(ranked.variable->offset) : -merge);
    find_whole_floats(value, std::string(name), forms);
    note_written_form(*ranked.variable, forms);
    if (!has_encrypted(value) && has_plain_secret(name, value)) plain_secrets.emplace_back(name, true);
  }
  const auto* own = model_.files_of_host(host.name);
  const auto is_locked = [](const FileVariables* files) { return files != nullptr && !files->encrypted.empty(); };
  return ValueMap{
      {"vars", std::move(values)},
      {"groups", ValueList(common.groups.begin(), common.groups.end())},
      {"plain_secrets", std::move(plain_secrets)},
      {"origins", std::move(origins)},
      {"file", model_.sources().file_at(host.offset)},
      {"project", model_.project() == nullptr ? Value(false)
                                              : Value(ValueMap{{"file", model_.project()->file},
                                                               {"playbook_dir", model_.project()->playbook_dir}})},
      {"forms", value_of(forms)},
      {"is_partial", is_locked(own) || std::ranges::any_of(common.files, is_locked)}};
}

Value Resolver::own_part(const Host& host) {
  const FileVariables* files = model_.files_of_host(host.name);
  if (files != nullptr && !(files->encrypted.empty() && files->problems.empty())) return ValueMap{{"name", host.name}};
  const bool merges = model_.project() != nullptr && model_.project()->merges_dicts;
  std::string shape = model_.sources().file_at(host.offset);
  for (const std::size_t group : host.groups) shape += " " + std::to_string(group);
  ValueMap values;
  InventoryHost forms;
  const Inherited nothing{};
  for (const auto& [name, ranked] : variables_of(host, merges ? inherited(host) : nothing)) {
    if (ranked.is_inherited) continue;
    values.emplace_back(name, ranked.variable->value);
    shape.append("\n").append(name).append(" ").append(std::to_string(ranked.rank));
    find_whole_floats(ranked.variable->value, std::string(name), forms);
    note_written_form(*ranked.variable, forms);
  }
  ValueMap part{{"name", host.name}, {"shape", std::move(shape)}, {"vars", std::move(values)}};
  if (forms.whole_floats || forms.key_orders || forms.spellings || forms.typed_keys)
    part.emplace_back("forms", value_of(forms));
  return part;
}

void Resolver::fill(const Host& host, const std::map<std::string, Any>& values) {
  const Variables variables = variables_of(host, inherited(host));
  for (const auto& [name, value] : values)
    filled_[host.name].push_back({.name = name, .value = value, .offset = variables.at(name).variable->offset});
}

/// The variables that set a field: our own name, then Ansible's. In a project the plain names belong to the site.
std::vector<std::string_view> Resolver::names_of(std::string_view field) const {
  const auto& names = *std::ranges::find(kFields, field, &FieldNames::plain);
  std::vector<std::string_view> list{model_.project() == nullptr ? names.plain : names.in_project};
  std::ranges::copy_if(names.of_ansible, std::back_inserter(list), [](auto name) { return !name.empty(); });
  return list;
}

/// Among Ansible's names the last one with a value wins. Between that and ours, the one set closer to the host wins. In
/// a project ours always wins, because it was written for opshost alone.
const Variable* Resolver::find_field(const Variables& variables, std::string_view field) const {
  const auto names = names_of(field);
  Ranked found{.variable = nullptr, .rank = 0};
  for (std::size_t i = names.size(); i-- > 0;) {
    const auto entry = names[i].empty() ? variables.end() : variables.find(names[i]);
    if (entry == variables.end() || is_null(entry->second.variable)) continue;
    const bool is_stronger = i == 0 && (model_.project() != nullptr || entry->second.rank > found.rank);
    if (found.variable == nullptr || is_stronger) found = entry->second;
  }
  return found.variable;
}

/// The templates of a project read names such as ansible_ssh_host, so there they stay variables, except for passwords.
const Variable* Resolver::take_field(Variables& variables, std::string_view field) const {
  const Variable* found = find_field(variables, field);
  if (model_.project() != nullptr && field != "password") return found;
  for (const auto name : names_of(field)) variables.erase(name);
  return found;
}

HostSources Resolver::sources(const Host& host) {
  const Variables variables = variables_of(host, inherited(host));
  HostSources found;
  for (const auto& [name, ranked] : variables) {
    const auto line = static_cast<std::uint32_t>(model_.sources().line_at(ranked.variable->offset));
    found.variables[std::string(name)] = {.file = model_.sources().file_at(ranked.variable->offset),
                                          .line = line == 0 ? std::nullopt : std::optional(line),
                                          .is_inherited = ranked.is_inherited};
  }
  for (const auto& field : kFields) {
    if (const Variable* variable = find_field(variables, field.plain))
      found.fields[std::string(field.plain)] = variable->name;
  }
  return found;
}

InventoryHost Resolver::resolve(std::size_t number) {
  Way way;
  std::size_t hops = 0;
  return resolve(number, way, hops);
}

const Value* Resolver::find_value(std::size_t number, std::string_view name) {
  const Host& host = model_.hosts()[number];
  const Variables variables = variables_of(host, inherited(host));
  const auto found = variables.find(name);
  return found == variables.end() ? nullptr : &found->second.variable->value;
}

/// `hops`: number of jump hosts in front of it.
InventoryHost Resolver::resolve(std::size_t number, Way& way, std::size_t& hops) {
  const Host& host = model_.hosts()[number];
  const Inherited& common = inherited(host);
  InventoryHost resolved{.name = host.name, .address = host.name, .groups = common.groups};
  std::vector<const FileVariables*> files = common.files;
  if (const auto* own = model_.files_of_host(host.name)) files.push_back(own);
  for (const FileVariables* each : files) {
    check_files(resolved, *each);
    for (const auto& file : each->encrypted) {
      if (!resolved.encrypted) resolved.encrypted.emplace();
      resolved.encrypted->push_back(file);
    }
  }
  const Variables unfilled = variables_of(host, common);
  Variables variables = unfilled;
  if (const auto filled = filled_.find(host.name); filled != filled_.end()) {
    for (const auto& variable : filled->second) variables.at(variable.name).variable = &variable;
  }
  const Variable* address = take_field(variables, "address");
  if (!is_null(address)) {
    const auto text = text_of(resolved, address);
    if (!text) fail(resolved, *address, "a name or an IP address");
    resolved.address = *text;
  }
  resolved.port = port_of(resolved, take_field(variables, "port"));
  resolved.user = text_of(resolved, take_field(variables, "user"));
  resolved.key = text_of(resolved, take_field(variables, "key"));
  resolved.known_hosts = text_of(resolved, take_field(variables, "known_hosts"));
  if (const AnsibleProject* project = model_.project()) {
    resolved.project = project->file;
    if (resolved.key) resolved.key = path_in(*project, *resolved.key);
    if (resolved.known_hosts) resolved.known_hosts = path_in(*project, *resolved.known_hosts);
  }
  take_password(resolved, take_field(variables, "password"));
  // Follow only the effective `via`: the one of a group need not apply to its jump host.
  const Variable* via = take_field(variables, "via");
  if (!is_null(via)) take_via(resolved, *via, number, way, hops);
  for (const auto& [name, ranked] : variables) take_variable(resolved, *ranked.variable);
  check_connection(resolved, variables);
  take_ssh_arguments(resolved, variables);
  for (const auto& [name, value] : resolved.vars) {
    find_whole_floats(value, name, resolved);
    if (const auto given = unfilled.find(name); given != unfilled.end())
      note_written_form(*given->second.variable, resolved);
  }
  note_nulls(resolved);
  return resolved;
}

/// A jump host does not go through itself: if its own group has it as `via`, that is ignored.
void Resolver::take_via(InventoryHost& host, const Variable& variable, std::size_t number, Way& way,
                        std::size_t& hops) {
  const auto* name = variable.value.get_if<std::string>();
  if (name == nullptr) fail(host, variable, "the name of another host");
  const std::size_t next = model_.find_host(*name);
  if (next == Model::npos) {
    if (const auto problem = problem_of(host.name, variable)) throw Error(*problem);
    model_.fail("inventory.unknown_host", variable.offset,
                variable.name + " of " + in_quotes(host.name) + " names " + in_quotes(*name) +
                    ", which is not a host in this inventory" + did_you_mean(*name, model_.host_names()));
  }
  if (next == number) return;
  if (std::ranges::contains(way, next)) {
    model_.fail("inventory.circle", variable.offset,
                "the route to " + in_quotes(host.name) + " goes through " + in_quotes(*name) + " twice");
  }
  way.push_back(number);
  if (way.size() > kMostHops) fail_long_way(model_.hosts()[way.front()].name, variable);
  const Hop& gateway = hop(next, way);
  way.pop_back();
  if (gateway.hops >= kMostHops) fail_long_way(host.name, variable);
  hops = gateway.hops + 1;
  host.via = gateway.host;
}

void Resolver::fail_long_way(const std::string& host, const Variable& variable) const {
  model_.fail("inventory.circle", variable.offset,
              "the route to " + in_quotes(host) + " goes through more than " + std::to_string(kMostHops) + " hosts");
}

/// Cached, because a site has few jump hosts. Keeps only the variables needed to connect.
const Resolver::Hop& Resolver::hop(std::size_t number, Way& way) {
  const auto known = hops_.find(number);
  if (known != hops_.end()) return known->second;
  std::size_t hops = 0;
  InventoryHost resolved = resolve(number, way, hops);
  std::erase_if(resolved.vars, [&resolved](const auto& variable) {
    return !variable.first.starts_with("ssh_") && !(resolved.project && variable.first.starts_with("opshost_ssh_"));
  });
  resolved.groups.clear();
  resolved.whole_floats.reset();
  resolved.nulls.reset();
  resolved.spellings.reset();
  resolved.key_orders.reset();
  resolved.typed_keys.reset();
  return hops_.emplace(number, Hop{.host = value_of(resolved), .hops = hops}).first->second;
}

}  // namespace opshost::data::inventory
