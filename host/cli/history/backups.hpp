#pragma once
// Backups that ready steps (ops.ensure) keep on other machines. Those of this machine are in the run's folder.
#include "host/cli/binding.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// The location of each backup, from the facts of the run.
ValueList backups_of(const journal::RunFolder& folder);

/// Deletes the backups, and warns of each one that remains. Returns the exit code.
int delete_backups(const ValueList& backups, const Modules& modules);

}  // namespace opshost::cli
