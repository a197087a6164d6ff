// Checks and converts the connection details of a host. Each has one function.
#include <algorithm>
#include <array>
#include <charconv>

#include "bindings/data/inventory/bundled.hpp"
#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/resolver.hpp"
#include "bindings/data/inventory/ssh_arguments.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::data::inventory {

namespace {

constexpr const char* kConnection = "ansible_connection";
constexpr std::array<std::string_view, 3> kSshArguments{"ansible_ssh_args", "ansible_ssh_common_args",
                                                        "ansible_ssh_extra_args"};

bool is_left_out(const Variable& variable) { return variable.value == Value(std::string(kLeftOut)); }

void refuse(std::optional<RefusedVariables>& refused, std::string_view name, const Error& problem) {
  if (!refused) refused.emplace();
  refused->insert_or_assign(
      std::string(name),
      RefusedVariable{.code = problem.code(), .message = problem.message(), .detail = problem.detail()});
}

std::string whose(const Variable& variable, const std::string& owner) {
  return variable.name + " of " + in_quotes(owner);
}

/// True if the option is already set by a variable of its own; for a jump host that is `via`.
bool is_settled(const InventoryHost& host, const SshOption& option) {
  return (option.name == "port" && host.port) || (option.name == "user" && host.user) ||
         (!host.via.is_null() && (option.name == "proxyjump" || option.name == "proxycommand"));
}

bool says_the_same(const InventoryHost& host, const SshOption& option) {
  if (option.name == "port") return option.value == std::to_string(*host.port);
  return option.name != "user" || option.value == *host.user;
}

/// The variable with a setting of ssh. In a project, ssh_options and ssh_config belong to the site.
std::string ssh_variable(const InventoryHost& host, const char* setting) {
  return std::string(host.project ? "opshost_ssh_" : "ssh_") + setting;
}

/// The option as it applies in a project; nullopt: it does not. Host keys are always verified, so without a file of
/// known hosts no login could succeed.
std::optional<SshOption> option_in(const AnsibleProject* project, SshOption option) {
  if (project == nullptr) return option;
  const bool has_host_keys = option.name == "userknownhostsfile";
  if (has_host_keys && (option.value == "/dev/null" || option.value == "none")) return std::nullopt;
  if (has_host_keys || option.name == "identityfile" || option.name == "certificatefile")
    option.value = path_in(*project, option.value);
  return option;
}

void take_ssh_option(InventoryHost& host, const SshOption& option) {
  std::uint16_t port = 0;
  const char* end = option.value.data() + option.value.size();
  if (option.name == "port" && std::from_chars(option.value.data(), end, port).ptr == end && port != 0) {
    host.port = port;
  } else if (option.name == "user" && !option.value.contains('%')) {
    host.user = option.value;
  } else {
    // Appended to those of our own variable, so that ours take precedence.
    Value& options = host.vars[ssh_variable(host, "options")];
    if (options.is_null()) options = ValueList{};
    options.get_if<ValueList>()->emplace_back(option.text());
  }
}

/// Ansible passes host_key_checking=False to ssh as an option. Here it only explains the error for an unknown key.
void note_unchecked_keys(InventoryHost& host) {
  for (const char* name : {"ansible_ssh_host_key_checking", "ansible_host_key_checking"}) {
    const auto found = host.vars.find(name);
    if (found == host.vars.end()) continue;
    if (found->second == Value(false))
      take_ssh_option(host, {.written = "StrictHostKeyChecking", .name = "stricthostkeychecking", .value = "no"});
    return;
  }
}

constexpr const char* kSayWhere = "env:NAME, file:PATH, command:PROGRAM or input";

}  // namespace

bool has_plain_secret(std::string_view name, const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) {
    return std::any_of(list->begin(), list->end(),
                       [&](const Value& element) { return has_plain_secret(name, element); });
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    return std::any_of(map->begin(), map->end(),
                       [](const auto& field) { return has_plain_secret(field.first, field.second); });
  }
  const auto* text = value.get_if<std::string>();
  return is_secret_field(name, value) && (text == nullptr || !is_template(*text));
}

std::optional<Error> Resolver::problem_of(const std::string& owner, const Variable& variable) const {
  const auto error = [&](const char* code, const std::string& problem) {
    return model_.sources().error(code, variable.offset, whose(variable, owner) + problem);
  };
  const bool is_secret = is_secret_name(variable.name);
  if (is_left_out(variable)) {
    return error("inventory.left_out",
                 " was left out of this bundle; " + (is_secret ? std::string("use a secret reference: ") + kSayWhere
                                                               : std::string("write its value there")));
  }
  if (has_encrypted(variable.value)) {
    return error("inventory.encrypted", " is encrypted by ansible-vault; give its password with --vault-password-file");
  }
  if (has_plain_secret(variable.name, variable.value)) {
    return error("inventory.plain_secret",
                 std::string(" must be a reference to the secret, not its value: ") + kSayWhere);
  }
  const auto* text = variable.value.get_if<std::string>();
  if (text != nullptr && is_template(*text)) {
    return error(
        "inventory.template",
        is_secret ? std::string(" is a template that only Ansible can render; use a secret reference: ") + kSayWhere
                  : " is " + describe(variable.value) + ", a template that only Ansible can render; write the value");
  }
  return std::nullopt;
}

void Resolver::fail(const InventoryHost& host, const Variable& variable, const std::string& expected) const {
  model_.fail("inventory.value", variable.offset,
              whose(variable, host.name) + " is " + describe(variable.value) + "; expected " + expected);
}

/// nullopt: missing or empty.
std::optional<std::string> Resolver::text_of(const InventoryHost& host, const Variable* variable) const {
  if (variable == nullptr) return std::nullopt;
  if (const auto problem = problem_of(host.name, *variable)) throw Error(*problem);
  const auto* given = variable->value.get_if<std::string>();
  // A number is a valid name too: a user "1001".
  const auto* number = variable->value.get_if<std::int64_t>();
  if (given == nullptr && number == nullptr) fail(host, *variable, "a text");
  const std::string text = given != nullptr ? *given : std::to_string(*number);
  // Trap: in [GROUP:vars] Ansible reads an unquoted text up to the end of the line, comment included.
  if (text.contains(" #") || text.contains("\t#")) {
    fail(host, *variable, "no comment after it: put the value in quotes, or the comment on its own line");
  }
  if (const std::size_t blank = find_false_blank(text); blank != std::string::npos) {
    model_.fail("inventory.value", variable->offset,
                whose(*variable, host.name) + " is " + describe(variable->value) + ": " +
                    false_blank_problem(std::string_view(text).substr(blank)));
  }
  return text.empty() ? std::nullopt : std::optional(text);
}

std::optional<std::uint16_t> Resolver::port_of(const InventoryHost& host, const Variable* variable) const {
  if (variable == nullptr) return std::nullopt;
  const auto text = text_of(host, variable);
  std::uint16_t port = 0;
  const char* end = text ? text->data() + text->size() : nullptr;
  // With a leading zero, other YAML readers see a different number.
  const bool is_number = text && !text->starts_with('0') && std::from_chars(text->data(), end, port).ptr == end;
  if (!is_number || port == 0) fail(host, *variable, "a number from 1 to 65535");
  return port;
}

/// Records the place for errors that are raised when the secret is opened.
void Resolver::note_place(InventoryHost& host, std::string_view name, const Variable& variable) const {
  const auto* text = variable.value.get_if<std::string>();
  if (text == nullptr || !is_secret_name(variable.name) || !is_secret_reference(*text)) return;
  if (!host.places) host.places.emplace();
  (*host.places)[model_.sources().place(variable.offset)] = std::string(name);
}

void Resolver::take_password(InventoryHost& host, const Variable* variable) const {
  if (variable == nullptr) return;
  // In a project, the name "password" in `refused` and `places` belongs to the site's variable.
  const char* name = host.project ? "ansible_password" : "password";
  if (const auto problem = problem_of(host.name, *variable)) return refuse(host.refused, name, *problem);
  const auto* text = variable->value.get_if<std::string>();
  if (text == nullptr) fail(host, *variable, "a text");
  if (text->empty()) return;
  host.password = *text;
  note_place(host, name, *variable);
}

void Resolver::take_variable(InventoryHost& host, const Variable& variable) const {
  const auto problem = problem_of(host.name, variable);
  // A template is kept as text, because Ansible would fill it in.
  if (problem && problem->code() != "inventory.template") return refuse(host.refused, variable.name, *problem);
  note_place(host, variable.name, variable);
  host.vars[variable.name] = variable.value;
}

/// Not an error yet: such a host may still be listed; only connecting to it fails.
void Resolver::check_connection(InventoryHost& host, const Variables& variables) const {
  const auto found = variables.find(kConnection);
  if (found == variables.end() || found->second.variable->value.is_null()) return;
  const Variable& variable = *found->second.variable;
  const auto* given = variable.value.get_if<std::string>();
  std::string_view kind = given == nullptr ? std::string_view() : *given;
  for (const std::string_view collection : {"ansible.builtin.", "ansible.legacy."}) {
    if (kind.starts_with(collection)) kind.remove_prefix(collection.size());
  }
  for (const std::string_view known : {"", "ssh", "smart", "paramiko", "paramiko_ssh"}) {
    if (given != nullptr && kind == known) return;
  }
  const std::string what = kind == "local" ? "for this machine use the module `local`" : "ssh does not reach it";
  refuse(host.refused, kConnection,
         model_.sources().error("inventory.value", variable.offset,
                                whose(variable, host.name) + " is " + describe(variable.value) + "; " + what));
}

/// In the order of Ansible's ssh command line: the first value of an option wins. Options with a variable of their own
/// (port, user) come between ansible_ssh_args and the others.
void Resolver::take_ssh_arguments(InventoryHost& host, const Variables& variables) const {
  // A single option may be given without brackets.
  const auto own = host.vars.find(ssh_variable(host, "options"));
  const bool is_single = own != host.vars.end() && !own->second.is_null() && own->second.get_if<ValueList>() == nullptr;
  if (is_single) own->second = ValueList{own->second};
  const std::string config = ssh_variable(host, "config");
  const bool has_own_config = host.vars.contains(config);
  for (const std::string_view name : kSshArguments) {
    const auto found = variables.find(name);
    if (found == variables.end() || found->second.variable->value.is_null()) continue;
    const Variable& variable = *found->second.variable;
    if (is_left_out(variable)) continue;  // take_variable has refused it
    const auto refuse_for = [&](const char* code, const std::string& problem) {
      refuse(host.refused, name,
             model_.sources().error(code, variable.offset, whose(variable, host.name) + ": " + problem));
    };
    const auto* text = variable.value.get_if<std::string>();
    if (text == nullptr) {
      refuse_for("inventory.value", describe(variable.value) + " are not valid ssh arguments");
      continue;
    }
    const SshArguments read = read_ssh_arguments(*text);
    if (!read.problem.empty()) refuse_for("inventory.value", read.problem);
    const AnsibleProject* project = model_.project();
    if (!read.config.empty() && !has_own_config)
      host.vars[config] = project == nullptr ? read.config : path_in(*project, read.config);
    for (const SshOption& option : read.options) {
      if (is_settled(host, option)) {
        if (name != kSshArguments.front() || says_the_same(host, option)) continue;
        refuse_for("inventory.conflict",
                   option.text() + " conflicts with the variable for the same setting; keep one of the two");
      } else if (is_template(option.value)) {
        refuse_for("inventory.template",
                   describe(Value(option.text())) + " is a template that only Ansible can render; write the value");
      } else if (const auto applied = option_in(project, option)) {
        take_ssh_option(host, *applied);
      }
    }
  }
  if (host.project) note_unchecked_keys(host);
}

void Resolver::describe_variables(const Group& group, InventoryGroup& described) const {
  const auto take = [&](const Variable& variable) {
    const auto problem = problem_of(group.name, variable);
    if (problem && problem->code() != "inventory.template") {
      described.vars.erase(variable.name);
      return refuse(described.refused, variable.name, *problem);
    }
    if (described.refused) described.refused->erase(variable.name);
    described.vars[variable.name] = variable.value;
  };
  std::map<std::string_view, const Variable*> last;
  const auto add = [&](const Variable& variable) {
    const Variable*& known = last[variable.name];
    known = combined(known, &variable);
    take(*known);
  };
  for (const auto& variable : group.variables) add(variable);
  const FileVariables* files = model_.files_of_group(group.name);
  if (files == nullptr) return;
  if (!files->problems.empty()) throw Error(files->problems.front());
  for (const auto& variable : files->variables) add(variable);
}

}  // namespace opshost::data::inventory
