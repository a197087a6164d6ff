#pragma once
#include "host/runtime/declare/module.hpp"

namespace opshost::lua {

/// The C++ part of `ops`; stdlib/ops.lua adds the rest.
void declare_ops(Module& module);

}  // namespace opshost::lua
