#pragma once
// Refusals for a plain script that has got an option of opshost as an argument. Only for the loop's thread.
#include <functional>

namespace opshost {

/// The functions throw Error to refuse; an empty one allows everything.
struct UnfollowedOption {
  std::function<void()> before_change{};
  /// Also before a name is looked up in the inventory.
  std::function<void()> before_inventory_use{};
};

inline UnfollowedOption& unfollowed_option() {
  static UnfollowedOption option;
  return option;
}

}  // namespace opshost
