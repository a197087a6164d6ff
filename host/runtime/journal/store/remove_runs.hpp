#pragma once
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

struct OldRun {
  RunFolder folder;
  std::string last_time;  ///< of its last record, when it was chosen
};

/// Deletes finished runs. A crash leaves each run whole or gone. Returns the ids of those that stayed: another process
/// works on them, or has since they were chosen. Throws Error("journal.not_writable").
std::vector<std::string> remove_runs(const std::vector<OldRun>& runs);

/// The id of the latest run that was ever deleted; "": none was. A rollback of an earlier run cannot see whether that
/// one made changes after it.
std::string latest_removed_run();

}  // namespace opshost::journal
