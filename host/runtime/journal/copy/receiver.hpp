#pragma once
// The other end of sender.hpp. It keeps the copy as a run of this machine, with a file `copy` in its folder. It reads
// stdin and answers on stdout:
//
//   open, or create                   ready FORMAT SIZE SHA256: the newest format it reads, and the journal it has;
//                                     else it ends with missing (only after `open`), busy or taken
//   value SIZE NAME, then the text    a file in values/; no answer
//   records SIZE, then the text       synced
//   remove 0                          removed
#include <string>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// Receives until stdin ends or has been silent for a minute. Throws Error.
void receive_copy(const std::string& id);

/// True if the folder was made for a copy, and no resume has completely taken it over.
bool is_marked_as_copy(const RunFolder& folder);
/// True for a copy that no resume has taken over.
bool is_copy(const RunFolder& folder, const History& history);
/// Call it when the record `copy` is durable, and before the run gets a copy of its own. Throws Error.
void remove_copy_mark(const RunFolder& folder);

}  // namespace opshost::journal
