#pragma once
// The records that a run has left on its ssh hosts (stdlib/internal/locks/other_runs).
#include "host/cli/commands.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// Writes there that the run has been abandoned; warns if that fails.
void end_host_records(const journal::RunFolder& folder, const Modules& modules);

}  // namespace opshost::cli
