#pragma once
#include "host/runtime/base/value.hpp"

namespace opshost {

/// The `inventory` in the start record of the run that this process continues; null: none. The file of the procedure
/// needs it while it loads, before the runtime has the journal.
inline Value& resumed_inventory() {
  static Value inventory;
  return inventory;
}

}  // namespace opshost
