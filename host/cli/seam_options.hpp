#pragma once
// --record, and the hidden --mock-fd by which `opshost test` runs a procedure. Both put Lua between scripts and
// bindings.
#include "host/cli/session.hpp"

namespace opshost::cli {

/// Adds the options to `run`, `plan` and `resume`.
void add_seam_options(std::vector<Command>& commands);

/// Starts the recorder or the mocks, if one of the options was given. Call it before a module is loaded.
void start_seam(Runtime& runtime);

}  // namespace opshost::cli
