#pragma once
// Hidden functions from which bindings/zk/lua/init.lua builds its methods.
#include "host/runtime/declare/module.hpp"

namespace opshost::zk {

void declare_parts(lua::Module& module);

}  // namespace opshost::zk
