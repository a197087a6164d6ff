#pragma once
// Abandons a run, for `opshost abandon` and for a run that replaces it.
#include <string>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// The run that `abandon` and `pause` mean. Like journal::find_run, but "last" passes over the same runs as for a
/// resume, if the run before them is unfinished.
journal::RunFolder find_unfinished_run(const std::string& name);

/// Returns the text for the operator. Throws Error if the run is live or finished.
std::string abandon_run(const journal::RunFolder& folder, const std::string& reason);

}  // namespace opshost::cli
