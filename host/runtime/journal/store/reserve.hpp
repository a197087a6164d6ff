#pragma once
// The disk space that a Writer reserves behind the end of a journal. Only a run that needs a resume keeps it.
#include <sys/stat.h>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// True if the journal with this status takes much more space than its size.
bool has_reserve(const struct stat& journal);

/// The caller has the run's lock, and no record is on its way. A failure only leaves the space in use.
void release_reserve(const RunFolder& folder);

}  // namespace opshost::journal
