#pragma once
// Opens a run from its journal, for the commands that continue it or plan its resume or rollback.
#include <functional>
#include <string>

#include "host/cli/run/procedure_run.hpp"

namespace opshost::cli {

/// Gets the run's procedure and the request for stdlib/internal/procedure/main.lua. Returns the exit code.
using ContinueRun = std::function<int(Runtime& runtime, const ProcedureSlot& procedure, ValueMap request)>;

/// Loads the procedure of the run `name` with the run's own files, hosts and options, and calls `then`. Reports why
/// that is refused. `mode`: "resume", "rollback", "cleanup", "plan resume" or "plan rollback". The request of "plan
/// resume" has the mode "resume", or "plan rollback" if the run is rolling back. Returns the exit code.
int with_reopened_run(const std::string& name, const std::string& mode, const SessionOptions& session,
                      const RunOptions& options, const Modules& modules, const ContinueRun& then);

}  // namespace opshost::cli
