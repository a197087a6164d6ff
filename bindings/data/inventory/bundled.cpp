#include "bindings/data/inventory/bundled.hpp"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <set>

#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/resolver.hpp"
#include "bindings/data/inventory/ssh_arguments.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/json_text.hpp"

namespace opshost::data::inventory {

namespace {

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::contains(names, name);
}

/// Variables that say where a server is, and who logs in.
bool tells_of_place(std::string_view name) {
  if (name.starts_with("opshost_") && tells_of_place(name.substr(std::string_view("opshost_").size()))) return true;
  return is_one_of(name, {"address",
                          "port",
                          "user",
                          "via",
                          "known_hosts",
                          "ansible_host",
                          "ansible_ssh_host",
                          "ansible_connection",
                          "ansible_become",
                          "ansible_become_method",
                          "ansible_become_exe",
                          "ansible_become_flags",
                          "opshost_production",
                          "opshost_site",
                          "ssh_host_key",
                          "ssh_config",
                          "ssh_keepalive",
                          "ssh_connect_timeout",
                          "docker_endpoint",
                          "docker_cert_path",
                          "mysql_database",
                          "mysql_charset",
                          "mysql_defaults_file",
                          "mysql_login_path",
                          "mysql_host",
                          "mysql_socket",
                          "mysql_via",
                          "mysql_service",
                          "zk_chroot",
                          "zk_ca_file",
                          "zk_cert_file",
                          "zk_key_file",
                          "zk_server_name",
                          "zk_sasl_mechanism",
                          "zookeeper_config",
                          "zookeeper_id",
                          "zookeeper_service",
                          "k8s_context",
                          "k8s_namespace",
                          "k8s_uid"}) ||
         name.ends_with("_port") || name.ends_with("_user") || name.ends_with("_address");
}

/// A variable `key` may also be a site's own, with a key in place of a path.
bool is_path_of_key(const Variable& variable) {
  const auto* text = variable.value.get_if<std::string>();
  if (text == nullptr || text->contains('\n')) return false;
  if (is_one_of(variable.name, {"ansible_private_key_file", "ansible_ssh_private_key_file"})) return true;
  std::error_code absent;
  return variable.name == "key" && (text->starts_with("~/") || std::filesystem::exists(*text, absent));
}

/// True for "root:PASSWORD@tcp(db)/x", and for the user "admin:PASSWORD" or "scott/PASSWORD".
bool may_have_login(std::string_view name, std::string_view text) {
  if (name == "user" || name.ends_with("_user")) return text.find_first_of(":/") != std::string_view::npos;
  if (const auto scheme = text.find("://"); scheme != std::string_view::npos) text.remove_prefix(scheme + 3);
  const auto at = text.rfind('@');
  return at != std::string_view::npos && text.find_first_of(":/") < at;
}

/// True if a text in the value has what looks like a password, such as a URL with one.
bool shows_secret(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) return !find_secret_values(*text).empty();
  if (const auto* list = value.get_if<ValueList>()) return std::ranges::any_of(*list, shows_secret);
  const auto* map = value.get_if<ValueMap>();
  return map != nullptr && std::ranges::any_of(*map, [](const auto& member) { return shows_secret(member.second); });
}

bool is_harmless(const Variable& variable) {
  const auto& value = variable.value;
  if (value.is_null() || value.get_if<bool>() != nullptr || is_path_of_key(variable)) return true;
  if (value.get_if<std::int64_t>() != nullptr) return tells_of_place(variable.name);
  const auto* text = value.get_if<std::string>();
  if (text == nullptr || text->contains('\n')) return false;
  // Not "command:", whose words may be the secret.
  if (is_secret_reference(*text))
    return !text->starts_with("command:") && text->find_first_of("?=@") == std::string::npos;
  return text->empty() || (tells_of_place(variable.name) && !may_have_login(variable.name, *text));
}

/// Nearly every ansible.cfg has ssh arguments. Only a command or an environment variable in them can hold a secret.
bool are_plain_ssh_arguments(const Variable& variable) {
  const auto* text = variable.value.get_if<std::string>();
  if (text == nullptr ||
      !is_one_of(variable.name, {"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"}))
    return false;
  const SshArguments read = read_ssh_arguments(*text);
  return read.problem.empty() && std::ranges::none_of(read.options, [](const SshOption& option) {
           return option.name.ends_with("command") || option.name == "setenv";
         });
}

/// One member a line, for the person who fills in what was left out.
std::string lines_of(const ValueMap& members, const std::string& indent) {
  std::string text;
  for (const auto& [name, value] : members) {
    const auto* map = value.get_if<ValueMap>();
    text += (text.empty() ? "{\n  " : ",\n  ") + indent + json_text(name) + ": " +
            (map == nullptr ? json_text(value) : lines_of(*map, indent + "  "));
  }
  return text.empty() ? "{}" : text + "\n" + indent + "}";
}

class Bundler {
 public:
  Bundler(const Model& model, const std::vector<std::string>& named) : model_(model), named_(named) {}

  BundledInventory run() {
    ValueMap groups;
    for (const auto& group : model_.groups()) {
      groups.emplace_back(group.name, members_of(group));
      add_files("group_vars/" + group.name, model_.files_of_group(group.name));
    }
    if (model_.find_group("ungrouped") == Model::npos)
      add_files("group_vars/ungrouped", model_.files_of_group("ungrouped"));
    for (const auto& host : model_.hosts()) add_files("host_vars/" + host.name, model_.files_of_host(host.name));
    result_.text = lines_of(groups, "") + "\n";
    if (const AnsibleProject* project = model_.project()) result_.config = config_of(*project);
    result_.secrets.assign(secrets_.begin(), secrets_.end());
    result_.unknown.assign(unknown_.begin(), unknown_.end());
    result_.named.assign(met_.begin(), met_.end());
    return std::move(result_);
  }

 private:
  /// Each layer of variable files is a source of its own, so that they keep their precedence.
  [[nodiscard]] std::string config_of(const AnsibleProject& project) const {
    std::string text = "[defaults]\ninventory = ansible.inventory/hosts.yml";
    for (const std::size_t layer : layers_) text += ", ansible.inventory/" + std::to_string(layer);
    return text + (project.merges_dicts ? "\nhash_behaviour = merge\n" : "\n");
  }

  Value value_for(const Variable& variable) {
    const bool is_named = std::ranges::contains(named_, variable.name);
    if (is_named) met_.insert(variable.name);
    const bool is_secret = has_encrypted(variable.value) || has_plain_secret(variable.name, variable.value) ||
                           shows_secret(variable.value);
    const bool is_login = model_.project() != nullptr && are_plain_ssh_arguments(variable);
    if (!is_secret && (is_named || is_login || is_harmless(variable))) return variable.value;
    (is_secret ? secrets_ : unknown_).insert(variable.name);
    return std::string(kLeftOut);
  }

  /// The last value of each name, at its place: of two names for the same thing the later one wins.
  ValueMap values_for(std::vector<Variable> variables) {
    std::map<std::string_view, const Value*> earlier;
    for (auto& variable : variables) {
      const Value*& known = earlier[variable.name];
      if (auto both = known == nullptr ? std::nullopt : model_.merged(*known, variable.value))
        variable.value = *std::move(both);
      known = &variable.value;
    }
    ValueMap values;
    std::set<std::string_view> seen;
    for (const auto& variable : std::ranges::reverse_view(variables)) {
      if (seen.insert(variable.name).second) values.emplace_back(variable.name, value_for(variable));
    }
    std::ranges::reverse(values);
    return values;
  }

  /// Puts the project's settings first. One that gives way to another name would override that name as a variable.
  [[nodiscard]] std::vector<Variable> with_settings(const std::vector<Variable>& variables) const {
    std::vector<Variable> all;
    for (std::size_t i = 0; i < model_.settings().size(); ++i) {
      const auto is_defined = [this](const std::string& name) { return model_.defines(name); };
      if (std::ranges::none_of(model_.project()->settings[i].unless, is_defined)) all.push_back(model_.settings()[i]);
    }
    all.insert(all.end(), variables.begin(), variables.end());
    return all;
  }

  ValueMap members_of(const Group& group) {
    ValueMap members;
    if (&group == &model_.groups().front()) {
      // All hosts first, so that they keep their order.
      ValueMap hosts;
      for (const auto& host : model_.hosts()) hosts.emplace_back(host.name, values_for(host.variables));
      members.emplace_back("hosts", std::move(hosts));
    } else if (!group.hosts.empty()) {
      ValueList hosts;
      for (const auto host : group.hosts) hosts.emplace_back(model_.hosts()[host].name);
      members.emplace_back("hosts", std::move(hosts));
    }
    ValueList children;
    for (const auto child : group.children) children.emplace_back(model_.groups()[child].name);
    if (!children.empty()) members.emplace_back("children", std::move(children));
    auto values = values_for(&group == &model_.groups().front() ? with_settings(group.variables) : group.variables);
    if (group.priority != 1) values.emplace_back("ansible_group_priority", group.priority);
    if (!values.empty()) members.emplace_back("vars", std::move(values));
    return members;
  }

  void add_files(const std::string& folder, const FileVariables* files) {
    if (files == nullptr) return;
    if (!files->problems.empty()) throw Error(files->problems.front());
    std::map<std::size_t, std::vector<Variable>> by_layer;
    // Also an empty file: with one beside it, a vault may stay locked.
    if (!files->readable.empty() && files->variables.empty()) by_layer[0] = {};
    for (const auto& variable : files->variables) by_layer[variable.layer].push_back(variable);
    for (auto& [layer, variables] : by_layer) {
      if (layer != 0) layers_.insert(layer);
      const std::string directory = layer == 0 ? folder : std::to_string(layer) + "/" + folder;
      result_.beside[directory + "/vars.json"] = lines_of(values_for(std::move(variables)), "") + "\n";
    }
    // Only the first line of an encrypted file: hosts that may depend on it are refused there as they are here.
    if (!files->encrypted.empty()) result_.beside[folder + "/vault.yml"] = "$ANSIBLE_VAULT;1.1;AES256\n";
    result_.sources.insert(result_.sources.end(), files->readable.begin(), files->readable.end());
  }

  const Model& model_;
  const std::vector<std::string>& named_;
  BundledInventory result_;
  std::set<std::string> secrets_;
  std::set<std::string> unknown_;
  std::set<std::string> met_;
  std::set<std::size_t> layers_;
};

}  // namespace

BundledInventory bundled(const Model& model, const std::vector<std::string>& named) {
  return Bundler(model, named).run();
}

}  // namespace opshost::data::inventory
