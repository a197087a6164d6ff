#pragma once
// An inventory, the handle of scripts.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/inventory/bundled.hpp"
#include "bindings/data/inventory/host.hpp"
#include "bindings/data/inventory/model.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::data::inventory {

enum class Format : std::uint8_t { automatic, yaml, ini };
OPSHOST_ENUM(Format, "Format of an inventory", (automatic, "auto"), (yaml, "yaml"), (ini, "ini"))

enum class VariableOwner : std::uint8_t { group, host };
OPSHOST_ENUM(VariableOwner, "The owner of a variable file", (group, "group"), (host, "host"))

/// One file of group_vars/ or host_vars/.
struct VariableFile {
  VariableOwner kind = VariableOwner::group;
  std::string name{};
  std::string path{};
  std::string text{};
  bool is_vault = false;
  std::uint32_t layer = 0;
};
OPSHOST_RECORD(VariableFile, "A file of variables", (kind, "owner of the variables"),
               (name, "name of the group or host", required), (path, "the file", required),
               (text, "content of the file", required), (is_vault, "the text was decrypted"),
               (layer, "a higher one overrides the files of all groups in lower ones; add the files in this order"))

struct InventoryText {
  std::string text{};
  std::string file{};
  Format format = Format::automatic;
  bool is_vault = false;
};
OPSHOST_RECORD(InventoryText, "One source of an inventory", (text, "its content", required), (file, "its name"),
               (format, "its format"), (is_vault, "the text was decrypted"))

class Resolver;

class Inventory {
 public:
  /// Throws Error data.* or inventory.* for an invalid text. A problem with a single host is thrown only when that host
  /// is read. `automatic`: decides by the file extension, then by the first line.
  Inventory(std::string text, const std::string& file, Format format);
  /// Later texts add to earlier ones, and override their variables.
  Inventory(std::vector<InventoryText> texts, const std::string& name,
            std::optional<AnsibleProject> project = std::nullopt);
  Inventory(const Inventory&) = delete;
  Inventory& operator=(const Inventory&) = delete;
  ~Inventory();

  /// In Ansible's order: of two files for the same group or host, the later one wins.
  void add_files(const std::vector<VariableFile>& files);

  /// The variables of a host as written (inventory.Written in Lua); null: there is no such host.
  [[nodiscard]] Value written(const std::string& host) const;
  /// What distinguishes each selected host from the others in its groups (inventory.OwnPart in Lua).
  [[nodiscard]] Value own_parts(const std::optional<std::string>& limit) const;
  /// One variable as written; null: the host does not have it.
  [[nodiscard]] Value written_value(const std::string& host, const std::string& name) const;
  /// Where each variable of a host is defined, also one of ansible.cfg or the environment. In Lua,
  /// `sources = native.hidden("ops.inventory")["Inventory:sources"](inventory, "web1")` gives
  /// `sources.variables[NAME]` = { file, line, is_inherited }, and `sources.fields.user` = "ansible_user". A field that
  /// is missing there has its default, or comes from ssh arguments. Throws Error inventory.unknown_host.
  [[nodiscard]] HostSources sources(const std::string& host) const;
  /// True if any host, group or file has a variable of this name.
  [[nodiscard]] bool defines(const std::string& name) const { return model_.defines(name); }
  /// Gives variables of a host their computed values. Call it before the host is read.
  void fill(const std::string& host, const std::map<std::string, Any>& values);

  /// "inventory hosts.yml".
  [[nodiscard]] std::string subject() const;
  /// The hosts selected by `limit`, in the inventory's order. Throws Error inventory.unknown_host,
  /// inventory.unknown_group, inventory.limit, and problems of a selected host.
  [[nodiscard]] std::vector<InventoryHost> hosts(const std::optional<std::string>& limit) const;
  [[nodiscard]] std::vector<std::string> names(const std::optional<std::string>& limit) const;
  /// Throws Error inventory.unknown_host.
  [[nodiscard]] InventoryHost host(const std::string& name) const;
  [[nodiscard]] std::optional<InventoryHost> find_host(const std::string& name) const;
  /// The plain-text password in a variable. nullopt: no host with this name and address has one there.
  [[nodiscard]] std::optional<Secret> plain_secret(const std::string& name, const std::string& address,
                                                   const std::string& variable) const;
  /// Throws Error inventory.unknown_group.
  [[nodiscard]] InventoryGroup group(const std::string& name) const;
  /// Like group(name).ordered_hosts, but empty for an unknown group, and its variables are not read.
  [[nodiscard]] std::vector<std::string> members(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> groups() const;
  /// False if no text has a template or a vault value. In a project, a plain-text password is filled in too.
  [[nodiscard]] bool needs_filling() const { return needs_filling_ || model_.project() != nullptr; }
  [[nodiscard]] BundledInventory for_bundle(const std::vector<std::string>& named) const {
    return bundled(model_, named);
  }

 private:
  [[noreturn]] void fail_unknown_host(const std::string& name) const;
  void note_content(std::string_view text, bool is_vault);

  bool needs_filling_ = false;
  Model model_;
  std::unique_ptr<Resolver> resolver_;
};

/// Numbers of the hosts selected by `limit`, ascending. Terms are separated by commas: a host, a pattern ("db*",
/// "db[1-3]") or a group ("@web"). "!" excludes hosts, "&" keeps only those that match too. Throws Error.
std::vector<std::size_t> select_hosts(const Model& model, std::string_view limit);

/// Numbers of a group's hosts in the order of Ansible's `groups`: its own, then those of its children, level by level.
std::vector<std::size_t> ordered_hosts(const Model& model, std::size_t group);

}  // namespace opshost::data::inventory
