#pragma once
// The connection details and variables of one inventory host. Every `connect` that takes a host accepts this record.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::data::inventory {

struct RefusedVariable {
  std::string code{};
  std::string message{};
  Any detail{};
};
OPSHOST_RECORD(RefusedVariable, "Why a variable has no value here; reading it raises this error",
               (code, "the error code"), (message, "the position, the problem and what to do"),
               (detail, "position in the inventory"))

using RefusedVariables = std::map<std::string, RefusedVariable>;

struct InventoryHost {
  std::string name{};
  std::string address{};
  std::optional<std::uint16_t> port{};
  std::optional<std::string> user{};
  std::optional<std::string> key{};
  std::optional<std::string> password{};
  std::optional<std::string> known_hosts{};
  Any via{};
  std::vector<std::string> groups{};
  std::map<std::string, Any> vars{};
  std::optional<std::map<std::string, std::string>> places{};
  std::optional<RefusedVariables> refused{};
  std::optional<std::vector<std::string>> encrypted{};
  std::optional<std::vector<std::string>> whole_floats{};
  std::optional<std::vector<std::string>> nulls{};
  std::optional<std::map<std::string, std::string>> spellings{};
  std::optional<std::vector<std::vector<std::string>>> key_orders{};
  std::optional<std::vector<std::string>> typed_keys{};
  std::optional<std::string> project{};
};
OPSHOST_RECORD(
    InventoryHost, "One host of an inventory; every `connect` accepts it", (name, "its name in the inventory"),
    (address, "host name or IP address to connect to; default is its name"),
    (port, "port of its sshd; default is that of the connection"), (user, "user to log in as"),
    (key, "file of the private key for the login"),
    (password, "reference to the password: \"env:NAME\", \"file:PATH\", \"command:PROGRAM ARGUMENT...\" or \"input\""),
    (known_hosts, "file with the trusted host keys"), (via, "the jump host, as another such record"),
    (groups, "its groups, from \"all\" to the innermost"),
    (vars, "all other variables; those set closer to the host override others"),
    (places, "positions of the variables that refer to secrets, for errors: \"hosts.yml:7:5\" -> variable name"),
    (refused,
     "variables without a value here (a plain-text password, a value that only Ansible can read), and the reason"),
    (encrypted, "variable files for this host that only Ansible can read"),
    (whole_floats, "paths in `vars` of numbers such as 8.0, which a template prints with their decimal point"),
    (nulls, "names of the variables that are null; `vars` lacks them"),
    (spellings, "booleans that Ansible reads as texts, such as flag=false in an INI file: name -> text"),
    (key_orders, "for each dict in `vars` with several keys: its path, then its keys as they are written"),
    (typed_keys, "names of the variables with an unquoted key such as `on` or `80`, which is no text for Ansible"),
    (project, "path of the ansible.cfg through which it was read"))

struct InventoryGroup {
  std::string name{};
  std::vector<std::string> hosts{};
  std::vector<std::string> ordered_hosts{};
  std::vector<std::string> children{};
  std::map<std::string, Any> vars{};
  std::optional<RefusedVariables> refused{};
};
OPSHOST_RECORD(InventoryGroup, "One group of an inventory", (name, "its name"),
               (hosts, "names of its hosts, including those of its children, in the inventory's order"),
               (ordered_hosts,
                "the same names in the order of Ansible's `groups`: as the group and its children list them"),
               (children, "its direct subgroups"), (vars, "its own variables"),
               (refused, "its variables without a value here, and the reason"))

}  // namespace opshost::data::inventory
