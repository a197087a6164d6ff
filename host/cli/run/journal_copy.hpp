#pragma once
// The copy of a journal (host/runtime/journal/copy/sender.hpp) on the command line: its options, and what a person is
// asked.
#include "host/cli/command.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/journal/run_journal.hpp"

namespace opshost::cli {

/// --journal-copy and --take-over. `options` must outlive them.
Option journal_copy_option(RunOptions& options);
Option take_over_option(RunOptions& options);

/// Opens a run to continue it. Throws Error("procedure.run_busy") also for a copy that still hears from its run.
std::shared_ptr<journal::RunJournal> reopen_run(asio::io_context& io, const journal::RunFolder& folder);

/// Makes sure that only this journal of the run goes on, and connects its copy. Call it last before a run is continued:
/// a resume that is refused for another reason is to leave both journals as they are. Throws Error.
void settle_journal_copy(journal::RunJournal& run, const RunOptions& options);

/// Sends the records of a run that has just been abandoned to its copy; warns if that fails.
void tell_copy_of_abandon(journal::RunJournal& run);

/// Warns if the copy lacks the end of a run that will not be resumed.
void warn_if_copy_is_behind(journal::RunJournal& run);

}  // namespace opshost::cli
