#pragma once
// Combines the variables of an inventory into the details of one host.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/inventory/host.hpp"
#include "bindings/data/inventory/model.hpp"

namespace opshost::data::inventory {

/// True if the value, or any value inside it, is a secret and not a reference to one. A template counts as a reference:
/// Ansible fills it in.
bool has_plain_secret(std::string_view name, const Value& value);

class Resolver {
 public:
  explicit Resolver(const Model& model) : model_(model) {}

  /// Throws Error for an invalid address, jump host or variable file. Variables without a value are listed in
  /// `refused`.
  InventoryHost resolve(std::size_t number);
  /// The effective value of a host's variable, also of a refused one; nullptr: it has none.
  const Value* find_value(std::size_t number, std::string_view name);
  /// See Inventory::written and Inventory::fill.
  Value written(const Host& host);
  Value own_part(const Host& host);
  void fill(const Host& host, const std::map<std::string, Any>& values);
  HostSources sources(const Host& host);
  /// The group's own variables, last value each.
  void describe_variables(const Group& group, InventoryGroup& described) const;

 private:
  /// Shared by all hosts with the same groups.
  struct Inherited {
    std::vector<std::string> groups{};
    std::vector<const Variable*> variables{};  ///< later ones win
    std::vector<const FileVariables*> files{};
  };
  /// The last value of each name, and its position among all variables.
  struct Ranked {
    const Variable* variable;
    std::size_t rank;
    bool is_inherited = false;
  };
  using Variables = std::map<std::string_view, Ranked>;
  using Way = std::vector<std::size_t>;
  /// A host as a jump host, and the number of jump hosts in front of it.
  struct Hop {
    Value host;
    std::size_t hops = 0;
  };

  const Inherited& inherited(const Host& host);
  void add_with_parents(std::size_t group, std::vector<std::size_t>& around) const;
  static void add_files(const FileVariables* files, Inherited& common);
  void check_files(const InventoryHost& host, const FileVariables& files) const;
  const Variable* combined(const Variable* earlier, const Variable* later) const;
  Variables variables_of(const Host& host, const Inherited& common) const;
  InventoryHost resolve(std::size_t number, Way& way, std::size_t& hops);

  [[nodiscard]] std::vector<std::string_view> names_of(std::string_view field) const;
  [[nodiscard]] const Variable* find_field(const Variables& variables, std::string_view field) const;
  const Variable* take_field(Variables& variables, std::string_view field) const;
  std::optional<std::string> text_of(const InventoryHost& host, const Variable* variable) const;
  std::optional<std::uint16_t> port_of(const InventoryHost& host, const Variable* variable) const;
  void take_password(InventoryHost& host, const Variable* variable) const;
  void take_variable(InventoryHost& host, const Variable& variable) const;
  void check_connection(InventoryHost& host, const Variables& variables) const;
  void take_ssh_arguments(InventoryHost& host, const Variables& variables) const;
  void note_place(InventoryHost& host, std::string_view name, const Variable& variable) const;
  void take_via(InventoryHost& host, const Variable& variable, std::size_t number, Way& way, std::size_t& hops);
  const Hop& hop(std::size_t number, Way& way);

  /// Why the variable has no value here; nullopt: it has one.
  [[nodiscard]] std::optional<Error> problem_of(const std::string& owner, const Variable& variable) const;
  [[noreturn]] void fail(const InventoryHost& host, const Variable& variable, const std::string& expected) const;
  [[noreturn]] void fail_long_way(const std::string& host, const Variable& variable) const;

  const Model& model_;
  std::map<std::vector<std::size_t>, Inherited> inherited_;
  std::map<std::size_t, Hop> hops_;
  std::map<std::string, std::vector<Variable>> filled_;  ///< by host
  /// Dicts that were merged, by their two definitions.
  mutable std::map<std::pair<const Variable*, const Variable*>, Variable> merged_;
};

}  // namespace opshost::data::inventory
