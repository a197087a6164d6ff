#pragma once
// The hosts and groups of one inventory. The readers fill it, finish() checks it once, then selections read it.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "bindings/data/inventory/project.hpp"
#include "bindings/data/inventory/sources.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::data::inventory {

/// A name in quotes, for messages.
std::string in_quotes(std::string_view name);

struct Variable {
  std::string name;
  Value value;
  std::size_t offset = 0;       ///< offset of the name, see Sources
  std::string spelling{};       ///< of a boolean that Ansible reads as a text: "false" in an INI file
  std::size_t layer = 0;        ///< of a file in group_vars/ or host_vars/: see VariableFile
  std::size_t merge = 0;        ///< distinguishes the dicts that were merged from several definitions; 0: not merged
  bool has_typed_keys = false;  ///< a dict in it has an unquoted key that Ansible reads as a boolean or an integer
};

/// Variables from the files in group_vars/ or host_vars/ for one group or host.
struct FileVariables {
  std::vector<Variable> variables{};    ///< later ones win
  std::vector<std::string> readable{};  ///< files that these variables came from
  std::vector<std::string> encrypted{};
  bool is_left_out = false;  ///< a bundle has only the first line of the encrypted files, so no password helps
  std::vector<Error> problems{};
};

struct Host {
  std::string name;
  std::size_t offset = 0;
  std::vector<Variable> variables{};
  std::vector<std::size_t> groups{};  ///< groups that list the host, in their order
  bool is_above_sections = false;     ///< an INI file has it above its first section, and not in [all]
};

struct Group {
  std::string name;
  std::size_t offset = 0;
  bool is_defined = false;  ///< false: the group was only named as a child of another one
  std::vector<Variable> variables{};
  std::vector<std::size_t> hosts{};
  std::vector<std::size_t> children{};
  std::vector<std::size_t> linked{};  ///< the children in Ansible's order: one that is defined later is added then
  std::vector<std::size_t> parents{};
  std::size_t depth = 0;      ///< length of the longest path from a group without parents
  std::int64_t priority = 1;  ///< among groups of equal depth, a higher priority wins
};

/// The common result of both readers. Every function throws Error with the place in the text.
class Model {
 public:
  /// `file` names the text in errors and may be empty.
  explicit Model(std::string file, std::optional<AnsibleProject> project = std::nullopt);

  /// Adds a text for a reader. Until finish(), offsets that are passed in count from its start.
  void begin_text(std::string text, const std::string& file, bool is_vault);
  [[nodiscard]] std::string_view text() const { return sources_.text_at(base_); }
  [[nodiscard]] const std::string& file() const { return file_; }
  /// nullptr: the inventory was not read through ansible.cfg.
  [[nodiscard]] const AnsibleProject* project() const { return project_ ? &*project_ : nullptr; }
  /// The project's settings, in their order. finish() makes them.
  [[nodiscard]] const std::vector<Variable>& settings() const { return settings_; }
  /// What two definitions of a variable give together; nullopt: the later one replaces the earlier one.
  [[nodiscard]] std::optional<Value> merged(const Value& earlier, const Value& later) const;
  /// True if any host, group or file has a variable of this name.
  [[nodiscard]] bool defines(std::string_view name) const;
  [[nodiscard]] Sources& sources() { return sources_; }
  [[nodiscard]] const Sources& sources() const { return sources_; }

  /// Returns the group's number; creates the group if needed. Number 0 is "all".
  std::size_t group(std::string_view name, std::size_t offset);
  void define_group(std::size_t group, std::size_t offset);
  void add_child(std::size_t parent, std::size_t child);
  /// The last value of a variable wins, as in Ansible.
  void set_variable(std::size_t group, Variable variable);
  /// Adds the hosts of `pattern` to the group: "db[1-9]", or "web1:2222" with a port.
  std::vector<std::size_t> add_hosts(std::size_t group, std::string_view pattern, std::size_t offset);
  /// The last value of a variable wins, as in Ansible.
  void set_host_variable(std::size_t host, const Variable& variable);
  void set_above_sections(std::size_t host, bool is_above) { hosts_[host].is_above_sections = is_above; }
  /// Checks that all groups are defined and free of cycles, and computes their depths.
  void finish();

  /// Variables from files beside the inventory, by group or host name. A group may occur only there.
  [[nodiscard]] FileVariables& group_files(const std::string& name) { return group_files_[name]; }
  [[nodiscard]] FileVariables& host_files(const std::string& name) { return host_files_[name]; }
  /// nullptr: there are none.
  [[nodiscard]] const FileVariables* files_of_group(const std::string& name) const;
  [[nodiscard]] const FileVariables* files_of_host(const std::string& name) const;

  [[nodiscard]] const std::vector<Host>& hosts() const { return hosts_; }
  [[nodiscard]] const std::vector<Group>& groups() const { return groups_; }
  /// npos: not found.
  [[nodiscard]] std::size_t find_host(std::string_view name) const;
  [[nodiscard]] std::size_t find_group(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> host_names() const;
  [[nodiscard]] std::vector<std::string> group_names() const;

  [[noreturn]] void fail(const char* code, std::size_t offset, const std::string& problem) const;

  static constexpr std::size_t npos = static_cast<std::size_t>(-1);

 private:
  enum class Visit : std::uint8_t { none, open, done };

  [[noreturn]] void fail_limit(std::size_t offset, std::size_t most, const char* of_what) const;
  /// Counts the names of hosts and groups, each time that the text, a range or an alias gives one.
  void count_name(std::size_t offset);
  void count_bytes(const Variable& variable);
  void check_name(std::string_view name, std::string_view forbidden, const char* of_what, std::size_t offset) const;
  std::size_t host(const std::string& name, std::size_t offset);
  void set_priority(std::size_t group, const Variable& variable);
  [[nodiscard]] Variable stored(Variable variable) const;
  void add_settings();
  void settle_ungrouped();
  void visit(std::size_t group, std::vector<Visit>& visits, std::vector<std::size_t>& way);

  Sources sources_;
  std::string file_;
  std::optional<AnsibleProject> project_;
  std::vector<Variable> settings_;
  std::size_t base_ = 0;
  bool is_vault_ = false;
  std::vector<Host> hosts_;
  std::size_t host_variables_ = 0;
  std::size_t names_ = 0;
  std::size_t variable_bytes_ = 0;
  std::vector<Group> groups_;
  std::unordered_map<std::string, std::size_t> host_numbers_;
  std::unordered_map<std::string, std::size_t> group_numbers_;
  std::unordered_map<std::string, FileVariables> group_files_;
  std::unordered_map<std::string, FileVariables> host_files_;
};

/// True for a host whose only groups are "all" and "ungrouped".
bool is_ungrouped(const Model& model, const Host& host);

/// Expands a pattern: "db[1-3]" to db1, db2, db3. "[08:10]" keeps its zeros; "[a-c]" and, with a step, "[1:9:2]" work
/// too. An empty list: invalid pattern, and `problem` has the reason.
std::vector<std::string> expand_ranges(std::string_view pattern, std::string& problem);

}  // namespace opshost::data::inventory
