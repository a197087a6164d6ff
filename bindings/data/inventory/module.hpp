#pragma once
#include "host/runtime/declare/module.hpp"

namespace opshost::data::inventory {

/// Hosts and groups. stdlib/ops/inventory.lua adds the functions that read files.
void declare(lua::Module& module);

}  // namespace opshost::data::inventory
