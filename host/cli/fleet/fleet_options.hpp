#pragma once
// The options of `run` and `resume` for a fleet: `opshost help fleets`.
#include <vector>

#include "host/cli/run/procedure_run.hpp"

namespace opshost::cli {

/// For `run`. `options` must outlive them.
std::vector<Option> fleet_options(RunOptions& options);
/// Those that a resume may give anew.
std::vector<Option> resumed_fleet_options(RunOptions& options);

}  // namespace opshost::cli
