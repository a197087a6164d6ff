#pragma once
#include "host/runtime/declare/module.hpp"

namespace opshost::lua {

/// The C++ part of `ops.secret`; stdlib/ops/secret.lua adds secrets from commands.
void declare_secret(Module& module);

}  // namespace opshost::lua
