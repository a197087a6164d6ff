#pragma once
// What an Ansible project adds to its inventory. stdlib/internal/inventory/project.lua reads it from ansible.cfg.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::data::inventory {

struct ProjectSetting {
  std::string name{};
  Any value{};
  std::string file{};
  std::uint32_t line = 0;
  std::vector<std::string> unless{};
};
OPSHOST_RECORD(ProjectSetting, "A setting of Ansible, as a variable of the lowest priority",
               (name, "the variable", required), (value, "its value"),
               (file, "ansible.cfg, or $NAME of an environment variable"), (line, "0 for the environment"),
               (unless, "other names of the variable; a host with one of them does not get the setting"))

struct AnsibleProject {
  std::string file{};
  std::string prefix{};
  std::string playbook_dir{};
  bool merges_dicts = false;
  std::vector<ProjectSetting> settings{};
};
OPSHOST_RECORD(AnsibleProject, "An Ansible project", (file, "absolute path of its ansible.cfg", required),
               (prefix, "put before relative paths: its directory and a slash, or nothing"),
               (playbook_dir, "absolute path of the directory of its playbooks"),
               (merges_dicts, "hash_behaviour is merge"), (settings, "login, ssh arguments and become settings"))

struct VariableSource {
  std::string file{};
  std::optional<std::uint32_t> line{};
  bool is_inherited = false;
};
OPSHOST_RECORD(VariableSource, "The definition of a variable that is in effect",
               (file, "its file, or $NAME of an environment variable"), (line, "nil for the environment"),
               (is_inherited, "it comes from a group or from a setting of Ansible"))

struct HostSources {
  std::map<std::string, VariableSource> variables{};
  std::map<std::string, std::string> fields{};
};
OPSHOST_RECORD(HostSources, "Where the values of a host come from", (variables, "by name, as written"),
               (fields, "address, port, user, key, known_hosts, password and via -> the variable that sets it"))

/// Ansible's hash_behaviour=merge: two dicts are merged at all levels. nullopt: one of the values is no dict.
std::optional<Value> merged_dicts(const Value& earlier, const Value& later);

/// The path as Ansible opens it, which runs in the directory of the project.
std::string path_in(const AnsibleProject& project, const std::string& path);

}  // namespace opshost::data::inventory
