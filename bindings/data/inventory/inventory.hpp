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
};
OPSHOST_RECORD(VariableFile, "A file of variables", (kind, "owner of the variables"),
               (name, "name of the group or host", required), (path, "the file", required),
               (text, "content of the file", required))

class Resolver;

class Inventory {
 public:
  /// Throws Error data.* or inventory.* for an invalid text. A problem with a single host is thrown only when that host
  /// is read. `automatic`: decides by the file extension, then by the first line.
  Inventory(std::string text, const std::string& file, Format format);
  Inventory(const Inventory&) = delete;
  Inventory& operator=(const Inventory&) = delete;
  ~Inventory();

  /// In Ansible's order: of two files for the same group or host, the later one wins.
  void add_files(const std::vector<VariableFile>& files);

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
  [[nodiscard]] std::vector<std::string> groups() const;
  [[nodiscard]] BundledInventory for_bundle(const std::vector<std::string>& named) const {
    return bundled(model_, named);
  }

 private:
  Model model_;
  std::unique_ptr<Resolver> resolver_;
};

/// Numbers of the hosts selected by `limit`, ascending. Terms are separated by commas: a host, a pattern ("db*",
/// "db[1-3]") or a group ("@web"). "!" excludes hosts, "&" keeps only those that match too. Throws Error.
std::vector<std::size_t> select_hosts(const Model& model, std::string_view limit);

}  // namespace opshost::data::inventory
