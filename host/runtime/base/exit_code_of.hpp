#pragma once
#include "host/runtime/base/error.hpp"

namespace opshost {

/// The exit code of a run that ended with this error. The first cause with an exit code of its own decides (answer
/// needed, unreachable, refused, deadline). Else 1 for errors in the script, 2 for all other failures.
int exit_code_of(const Error& error);

}  // namespace opshost
