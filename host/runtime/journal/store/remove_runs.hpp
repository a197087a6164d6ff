#pragma once
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

struct OldRun {
  RunFolder folder;
  std::string last_time;  ///< of its last record, when it was chosen
};

/// Locks finished runs until remove_runs, so that nobody rolls one back while its backups are deleted. Returns the ids
/// of the others: they are gone, or another process works on them or has since they were chosen. Each lock takes a file
/// descriptor. Throws Error("journal...").
std::vector<std::string> hold_runs(const std::vector<OldRun>& runs);

/// Deletes these held runs, and unlocks all others. A crash leaves each run whole or gone. Throws
/// Error("journal.not_writable").
void remove_runs(const std::vector<std::string>& ids);

/// The time of the latest change of a deleted run, in the form of an id; "": there is none. A run with a smaller id
/// cannot see all that was changed after it began.
std::string latest_removed_run();

}  // namespace opshost::journal
