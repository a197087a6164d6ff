#pragma once
// Reads a large journal for its state and for where it has worked, in memory that does not grow with its changes.
//
// Left out are the `log`, `call` and `return` records, cursors, variables, and answered changes that others stand for.
// These changes stay:
//   - the first and the last one of each step, server and kind of outcome;
//   - the last one of each call, with its arguments, but only of the latest kMostCalls calls;
//   - those that may still be running.
// Beyond a thousand steps, only the undos stay, and the first step on each target.
// The result is stored in the file `condensed.jsonl` beside the journal, so the next reader needs only the records that
// were added. That file may be deleted at any time.
#include <cstddef>
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

inline constexpr std::size_t kMostCalls = 1000;

struct Condensed {
  std::vector<Record> records;    ///< all of them, unless the journal is large
  std::string lacks_calls_until;  ///< the order time of the latest call that is missing; "": none is
};

/// Throws the same errors as read_run.
Condensed read_condensed(const RunFolder& folder);
/// For the state, the locks and the hosts of a run. Never continue a run from it.
History condensed_history(const RunFolder& folder);

}  // namespace opshost::journal
