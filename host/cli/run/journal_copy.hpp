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

/// The id of the run `name`, whose journal is in the state directory on return: a run of the team is fetched, and so is
/// an own one that a colleague has taken over. Throws Error, also if that run is still connected.
std::string fetch_team_run(const std::string& name, const SessionOptions& session, const RunOptions& options,
                           const Modules& modules);

/// Shows a fetched run and asks, unless --take-over has answered. Throws Error if it is not to be taken over.
void confirm_takeover(const journal::RunFolder& folder, const RunOptions& options, Runtime& runtime);
/// For a run that another machine had last: compares its journal with the records on its hosts, asks if they cannot
/// confirm it, and takes a fetched run over. Throws Error.
void take_over(journal::RunJournal& run, RunOptions& options, Runtime& runtime);
/// Asks whether the run may leave the copy that has failed with `error`, unless --take-over has answered. Throws Error.
void confirm_lost_copy(const journal::RunJournal& run, const Error& error, const RunOptions& options);
/// Fences the machine that had the fetched run, and connects the copy. Throws Error if a colleague was faster.
void take_over_fetched(journal::RunJournal& run);

/// Opens a run to continue it. Throws Error("procedure.run_busy") also for a copy that still hears from its run.
std::shared_ptr<journal::RunJournal> reopen_run(asio::io_context& io, const journal::RunFolder& folder);

/// Makes sure that only this journal of the run goes on, and connects its copy. Call it last before a run is continued:
/// a resume that is refused for another reason is to leave both journals as they are. Throws Error.
void settle_journal_copy(journal::RunJournal& run, const RunOptions& options);

/// Sends the records of a run that has just been abandoned to its copy; warns if that fails.
void tell_copy_of_abandon(journal::RunJournal& run);

/// Warns if the run has continued without its copy, or `has_ended` without the copy's knowledge.
void warn_if_copy_is_behind(journal::RunJournal& run, bool has_ended);

}  // namespace opshost::cli
