#pragma once
// The default timeout of a command depends on its step, and on whether it is a change.
#include "host/runtime/base/time.hpp"
#include "host/runtime/gate/scope.hpp"

namespace opshost::lua {

/// The timeout of a command for which the script gave none; never less than `usual`. `is_plain_change`: the command
/// changes something, and the script has not given its connection a timeout either.
Duration default_command_timeout(const gate::Scope* scope, Duration usual, bool is_plain_change);

}  // namespace opshost::lua
