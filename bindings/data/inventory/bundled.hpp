#pragma once
// An inventory for `opshost bundle`. It is written anew from what was read, so no comment, overridden value or file of
// another inventory gets into it. A variable keeps its value only if that is known to be no secret, or if a person
// names it. Every other one keeps its name and gets kLeftOut: a script that reads it fails, and does not go on with a
// default.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/inventory/model.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::data::inventory {

inline constexpr std::string_view kLeftOut = "(left out of the bundle)";

struct BundledInventory {
  std::string text{};
  std::map<std::string, std::string> beside{};
  std::vector<std::string> sources{};
  std::vector<std::string> secrets{};
  std::vector<std::string> unknown{};
  std::vector<std::string> named{};
  std::optional<std::string> config{};
};
OPSHOST_RECORD(BundledInventory, "An inventory without secrets", (text, "the inventory, as JSON"),
               (beside, "files of group_vars/ and host_vars/: relative path -> text"),
               (sources, "files of variables that were read for it"),
               (secrets, "variables that are left out as secrets"),
               (unknown, "variables that are left out because they may be secrets"),
               (named, "those of the given names that it has"),
               (config,
                "for a project: the text of an ansible.cfg, which expects the other files in ansible.inventory/"))

/// `named`: variables that a person knows to be no secrets. Throws the error of an unreadable file of variables.
BundledInventory bundled(const Model& model, const std::vector<std::string>& named);

}  // namespace opshost::data::inventory
