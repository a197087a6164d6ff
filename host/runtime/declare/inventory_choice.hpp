#pragma once
#include <optional>
#include <string>

namespace opshost {

/// --inventory and --limit: the inventory file and the selected hosts. Set once, before the script runs.
struct InventoryChoice {
  std::optional<std::string> file;
  std::optional<std::string> limit;
};
void use_inventory(InventoryChoice choice);
const InventoryChoice& chosen_inventory();

}  // namespace opshost
