#include "bindings/data/inventory/resolver.hpp"

#include <algorithm>
#include <cmath>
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
  if (std::find(around.begin(), around.end(), group) != around.end()) return;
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
/// of names.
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
  for (const std::size_t group : around) add_files(model_.files_of_group(all[group].name), common);
  const bool has_ungrouped = std::find(common.groups.begin(), common.groups.end(), "ungrouped") != common.groups.end();
  if (!has_ungrouped && is_ungrouped(model_, host)) add_files(model_.files_of_group("ungrouped"), common);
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

Resolver::Variables Resolver::variables_of(const Host& host, const Inherited& common) const {
  Variables last;
  std::size_t rank = 0;
  const auto take = [&](const Variable& variable) { last[variable.name] = {.variable = &variable, .rank = ++rank}; };
  for (const Variable* variable : common.variables) take(*variable);
  for (const auto& variable : host.variables) take(variable);
  const FileVariables* files = model_.files_of_host(host.name);
  if (files == nullptr) return last;
  for (const auto& variable : files->variables) take(variable);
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
    origins.emplace_back(name, static_cast<std::int64_t>(ranked.variable->offset));
    find_whole_floats(value, std::string(name), forms);
    note_written_form(*ranked.variable, forms);
    if (!has_encrypted(value) && has_plain_secret(name, value)) plain_secrets.emplace_back(name, true);
  }
  const auto* own = model_.files_of_host(host.name);
  const auto is_locked = [](const FileVariables* files) { return files != nullptr && !files->encrypted.empty(); };
  return ValueMap{{"vars", std::move(values)},
                  {"groups", ValueList(common.groups.begin(), common.groups.end())},
                  {"plain_secrets", std::move(plain_secrets)},
                  {"origins", std::move(origins)},
                  {"forms", value_of(forms)},
                  {"is_partial", is_locked(own) || std::ranges::any_of(common.files, is_locked)}};
}

void Resolver::fill(const Host& host, const std::map<std::string, Any>& values) {
  const Variables variables = variables_of(host, inherited(host));
  for (const auto& [name, value] : values)
    filled_[host.name].push_back({.name = name, .value = value, .offset = variables.at(name).variable->offset});
}

/// `names` starts with our own name. Among Ansible's names the last one with a value wins. Between that and ours, the
/// one set closer to the host wins.
const Variable* Resolver::take_field(Variables& variables, const std::vector<std::string_view>& names) {
  Ranked found{.variable = nullptr, .rank = 0};
  for (std::size_t i = names.size(); i-- > 0;) {
    const auto entry = variables.find(names[i]);
    if (entry == variables.end()) continue;
    const Ranked given = entry->second;
    variables.erase(entry);
    if (given.variable->value.is_null()) continue;
    if (found.variable == nullptr || (i == 0 && given.rank > found.rank)) found = given;
  }
  return found.variable;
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
  const Variable* address = take_field(variables, {"address", "ansible_host", "ansible_ssh_host"});
  if (!is_null(address)) {
    const auto text = text_of(resolved, address);
    if (!text) fail(resolved, *address, "a name or an IP address");
    resolved.address = *text;
  }
  resolved.port = port_of(resolved, take_field(variables, {"port", "ansible_port", "ansible_ssh_port"}));
  resolved.user = text_of(resolved, take_field(variables, {"user", "ansible_user", "ansible_ssh_user"}));
  resolved.key =
      text_of(resolved, take_field(variables, {"key", "ansible_private_key_file", "ansible_ssh_private_key_file"}));
  resolved.known_hosts = text_of(resolved, take_field(variables, {"known_hosts"}));
  take_password(resolved,
                take_field(variables, {"password", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password"}));
  // Follow only the effective `via`: the one of a group need not apply to its jump host.
  const Variable* via = take_field(variables, {"via"});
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
                "via of " + in_quotes(host.name) + " names " + in_quotes(*name) +
                    ", which is not a host in this inventory" + did_you_mean(*name, model_.host_names()));
  }
  if (next == number) return;
  if (std::find(way.begin(), way.end(), next) != way.end()) {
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
  std::erase_if(resolved.vars, [](const auto& variable) { return !variable.first.starts_with("ssh_"); });
  resolved.groups.clear();
  resolved.whole_floats.reset();
  resolved.nulls.reset();
  resolved.spellings.reset();
  resolved.key_orders.reset();
  return hops_.emplace(number, Hop{.host = value_of(resolved), .hops = hops}).first->second;
}

}  // namespace opshost::data::inventory
