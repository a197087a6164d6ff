#include "bindings/data/inventory/project.hpp"

#include <algorithm>

#include "bindings/data/inventory/readers.hpp"

namespace opshost::data::inventory {

namespace {

/// nullopt: no dict. The mark of a decrypted dict moves to its members, so that they stay secrets after a merge.
std::optional<ValueMap> members_of_dict(const Value& value) {
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr || value.field("__ansible_vault") != nullptr || value.field("__ansible_unsafe") != nullptr)
    return std::nullopt;
  const Value* decrypted = value.field("__vault_value");
  if (decrypted == nullptr) return *map;
  auto members = members_of_dict(*decrypted);
  if (!members) return std::nullopt;
  for (auto& member : *members) member.second = decrypted_value(std::move(member.second));
  return members;
}

}  // namespace

std::optional<Value> merged_dicts(const Value& earlier, const Value& later) {
  auto members = members_of_dict(earlier);
  const auto added = members ? members_of_dict(later) : std::nullopt;
  if (!members || !added) return std::nullopt;
  for (const auto& member : *added) {
    const auto known = std::ranges::find(*members, member.first, &ValueMap::value_type::first);
    if (known == members->end()) {
      members->push_back(member);
    } else {
      known->second = merged_dicts(known->second, member.second).value_or(member.second);
    }
  }
  return Value(*std::move(members));
}

std::string path_in(const AnsibleProject& project, const std::string& path) {
  // ssh expands "~", "%d" and "${HOME}".
  const bool is_relative = !path.empty() && path != "none" && path.find_first_of("/~%$") != 0;
  return is_relative ? project.prefix + path : path;
}

}  // namespace opshost::data::inventory
