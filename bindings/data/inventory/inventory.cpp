#include "bindings/data/inventory/inventory.hpp"

#include <span>
#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/resolver.hpp"
#include "bindings/data/inventory/ssh_arguments.hpp"
#include "bindings/data/limits.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data::inventory {

namespace {

bool is_encrypted(std::string_view text) { return text.starts_with("$ANSIBLE_VAULT;"); }

/// A parser's message may quote the text, which in a vault is secret. Only the position is kept.
Error without_vault_text(const Error& error, const std::string& file) {
  const auto number = [&error](const char* name) {
    const auto* field = error.detail().field(name);
    return field == nullptr ? std::string() : ":" + describe(*field);
  };
  if (error.detail().field("line") == nullptr || error.code() == "data.limit") return error;
  return Error(error.code(), file + number("line") + number("column") +
                                 ": the decrypted text is not valid here, and is not shown; open it with "
                                 "`ansible-vault edit`, and quote values that have spaces or start with * or !")
      .with(error.detail());
}

std::string readable(std::string text, const std::string& file) {
  check_lines(text, file);
  if (const auto problem = decode_text(text, OtherBytes::keep)) {
    throw document_error("inventory.syntax", file, problem->place, problem->text);
  }
  if (is_encrypted(text)) {
    throw document_error("inventory.encrypted", file, {},
                         "the inventory is encrypted by ansible-vault; give its password with --vault-password-file");
  }
  return text;
}

Format format_of(std::string_view text, const std::string& file) {
  if (file.ends_with(".yml") || file.ends_with(".yaml") || file.ends_with(".json")) return Format::yaml;
  if (file.ends_with(".ini") || file.ends_with(".cfg")) return Format::ini;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const auto line = text.substr(0, end);
    const std::size_t first = line.find_first_not_of(" \t\r");
    if (first != std::string_view::npos && line[first] != '#' && line[first] != ';') {
      const auto content = line.substr(first, line.find_last_not_of(" \t\r") - first + 1);
      return content == "---" || content.front() == '{' || content.ends_with(':') ? Format::yaml : Format::ini;
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return Format::ini;
}

}  // namespace

Inventory::Inventory(std::string text, const std::string& file, Format format)
    : Inventory({InventoryText{.text = std::move(text), .file = file, .format = format}}, file) {}

Inventory::Inventory(std::vector<InventoryText> texts, const std::string& name, std::optional<AnsibleProject> project)
    : model_(name, std::move(project)), resolver_(std::make_unique<Resolver>(model_)) {
  for (auto& [text, file, format, is_vault] : texts) {
    model_.begin_text(readable(std::move(text), file), file, is_vault);
    note_content(model_.text(), is_vault);
    const Format known = format == Format::automatic ? format_of(model_.text(), file) : format;
    try {
      known == Format::yaml ? read_yaml(model_, file) : read_ini(model_);
    } catch (const Error& error) {
      if (is_vault) throw without_vault_text(error, file);
      throw;
    }
  }
  model_.finish();
  for (const auto& setting : model_.settings()) {
    if (const auto* text = setting.value.get_if<std::string>()) note_content(*text, false);
  }
}

Inventory::~Inventory() = default;

void Inventory::add_files(const std::vector<VariableFile>& files) {
  for (const auto& file : files) {
    auto& variables = file.kind == VariableOwner::group ? model_.group_files(file.name) : model_.host_files(file.name);
    std::string text = file.text;
    if (const auto problem = decode_text(text, OtherBytes::keep)) {
      variables.problems.push_back(document_error("inventory.syntax", file.path, problem->place, problem->text));
    } else if (is_encrypted(text)) {
      variables.encrypted.push_back(file.path);
      variables.is_left_out = text.find('\n') + 1 == text.size();
    } else {
      note_content(text, file.is_vault);
      const auto before = variables.variables.size();
      const auto problems = variables.problems.size();
      read_variables(model_, variables, std::move(text), file.path);
      if (file.is_vault && variables.problems.size() > problems)
        variables.problems.back() = without_vault_text(variables.problems.back(), file.path);
      for (auto& added : std::span(variables.variables).subspan(before)) {
        added.layer = file.layer;
        if (file.is_vault) added.value = decrypted_value(std::move(added.value));
      }
    }
  }
  resolver_ = std::make_unique<Resolver>(model_);
}

void Inventory::note_content(std::string_view text, bool is_vault) {
  needs_filling_ = needs_filling_ || is_vault || is_template(text) || text.contains("$ANSIBLE_VAULT") ||
                   text.contains("__ansible_unsafe");
}

Value Inventory::written(const std::string& host) const {
  const std::size_t number = model_.find_host(host);
  return number == Model::npos ? Value() : resolver_->written(model_.hosts()[number]);
}

Value Inventory::own_parts(const std::optional<std::string>& limit) const {
  ValueList list;
  for (const std::size_t number : select_hosts(model_, limit.value_or("all"))) {
    list.push_back(resolver_->own_part(model_.hosts()[number]));
  }
  return list;
}

Value Inventory::written_value(const std::string& host, const std::string& name) const {
  const std::size_t number = model_.find_host(host);
  const Value* value = number == Model::npos ? nullptr : resolver_->find_value(number, name);
  return value == nullptr ? Value() : *value;
}

void Inventory::fill(const std::string& host, const std::map<std::string, Any>& values) {
  resolver_->fill(model_.hosts().at(model_.find_host(host)), values);
}

std::string Inventory::subject() const {
  return model_.file().empty() ? std::string("inventory") : "inventory " + model_.file();
}

std::vector<InventoryHost> Inventory::hosts(const std::optional<std::string>& limit) const {
  std::vector<InventoryHost> list;
  for (const std::size_t number : select_hosts(model_, limit.value_or("all"))) {
    list.push_back(resolver_->resolve(number));
  }
  return list;
}

std::vector<std::string> Inventory::names(const std::optional<std::string>& limit) const {
  std::vector<std::string> list;
  for (const std::size_t number : select_hosts(model_, limit.value_or("all"))) {
    list.push_back(model_.hosts()[number].name);
  }
  return list;
}

void Inventory::fail_unknown_host(const std::string& name) const {
  throw Error("inventory.unknown_host", "there is no host " + in_quotes(name) + did_you_mean(name, model_.host_names()))
      .on(subject());
}

HostSources Inventory::sources(const std::string& host) const {
  const std::size_t number = model_.find_host(host);
  if (number == Model::npos) fail_unknown_host(host);
  return resolver_->sources(model_.hosts()[number]);
}

InventoryHost Inventory::host(const std::string& name) const {
  auto found = find_host(name);
  if (!found) fail_unknown_host(name);
  return *std::move(found);
}

std::optional<InventoryHost> Inventory::find_host(const std::string& name) const {
  const std::size_t number = model_.find_host(name);
  if (number == Model::npos) return std::nullopt;
  return resolver_->resolve(number);
}

std::optional<Secret> Inventory::plain_secret(const std::string& name, const std::string& address,
                                              const std::string& variable) const {
  const auto found = find_host(name);
  if (!found || found->address != address || !found->refused) return std::nullopt;
  const auto reason = found->refused->find(variable);
  if (reason == found->refused->end() || reason->second.code != "inventory.plain_secret") return std::nullopt;
  const Value* value = resolver_->find_value(model_.find_host(name), variable);
  if (value == nullptr) return std::nullopt;
  const auto* text = value->get_if<std::string>();
  const auto* number = value->get_if<std::int64_t>();
  if (text == nullptr && number == nullptr) return std::nullopt;
  std::string password = text != nullptr ? *text : std::to_string(*number);
  // Redacting a password that equals the login would reveal it, and change the targets in saved plans.
  std::optional<UnregisteredSecrets> unredacted;
  if (password == found->user) unredacted.emplace();
  return Secret(std::move(password), variable);
}

InventoryGroup Inventory::group(const std::string& name) const {
  const std::size_t number = model_.find_group(name);
  if (number == Model::npos) {
    throw Error("inventory.unknown_group",
                "there is no group " + in_quotes(name) + did_you_mean(name, model_.group_names()))
        .on(subject());
  }
  const Group& group = model_.groups()[number];
  InventoryGroup described{.name = group.name, .hosts = names("@" + group.name), .ordered_hosts = members(name)};
  for (const std::size_t child : group.children) described.children.push_back(model_.groups()[child].name);
  resolver_->describe_variables(group, described);
  return described;
}

std::vector<std::string> Inventory::members(const std::string& name) const {
  const std::size_t number = model_.find_group(name);
  if (number == Model::npos) return {};
  std::vector<std::string> list;
  for (const std::size_t host : ordered_hosts(model_, number)) list.push_back(model_.hosts()[host].name);
  return list;
}

std::vector<std::string> Inventory::groups() const { return model_.group_names(); }

}  // namespace opshost::data::inventory
