#pragma once
// Reads a large journal without the finished batches of ctx:batches, so that a resume takes no longer after many.
//
// Left out are the cursors and the variables of such a step that a later record has replaced, and each successful
// change that repeats both an earlier and a later call of its step. All statements for one MySQL server count as the
// same call. The file `passed-batches` beside the journal lists these parts, so the next reader jumps over them. That
// file may be deleted at any time.
#include <functional>
#include <string_view>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// Like read_journal_lines from the start.
JournalPlace read_lines_for_resume(const RunFolder& folder,
                                   const std::function<void(std::uint64_t, std::string_view)>& each);
/// Like read_records.
std::vector<Record> read_records_for_resume(const RunFolder& folder);

}  // namespace opshost::journal
