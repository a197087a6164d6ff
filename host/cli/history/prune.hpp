#pragma once
// `opshost runs --prune 90d` deletes the journals of runs that ended before that. These stay: a run that is not
// finished, owes a clean-up, is in progress or cannot be read; and the latest one of a procedure on a host, because
// others ask what it did (`ctx:last`): without it nothing could start again what it stopped.
#include <memory>
#include <vector>

#include "host/cli/binding.hpp"
#include "host/cli/history/run_filter.hpp"

namespace opshost::cli {

struct PruneOptions {
  std::string before;  ///< in the form of a record's time; empty: nothing is deleted
  bool only_plan = false;
  bool yes = false;
};

std::vector<Option> prune_options(const std::shared_ptr<PruneOptions>& options);

/// Throws Error usage.option for --plan or --yes alone.
bool is_prune(const PruneOptions& options);

/// Shows the old runs that `filter` selects, asks, and deletes them. Returns the exit code.
int prune_runs(const PruneOptions& options, bool json, RunFilter& filter, const Modules& modules);

}  // namespace opshost::cli
