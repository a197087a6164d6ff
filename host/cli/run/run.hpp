#pragma once
// `opshost run`, which commands of bindings may build on.
#include "host/cli/session.hpp"

namespace opshost::cli {

Command run_command(const Modules& modules);

}  // namespace opshost::cli
