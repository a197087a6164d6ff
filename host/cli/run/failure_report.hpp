#pragma once
// The report at the end of a run: its JSON, and the facts for its text, which operator/ending/ writes.
#include "host/cli/session.hpp"
#include "host/runtime/journal/run_journal.hpp"

namespace opshost::cli {

/// Reports a successful end in one line, or as JSON under --json: done, settled or rolled back, and which clean-ups are
/// owed. JSON also has the failure that the procedure ignored (`overlooked`).
void report_end(journal::RunJournal& run, const std::string& state, const Value& value, const SessionOptions& session,
                const Error* overlooked, Runtime& runtime);

/// Reports a failure on stderr; under --json also as JSON on stdout: the error, its step, the state of what the step
/// changed, its last output, what was undone, the owed clean-ups, and the command that resumes the run.
void report_failure(const Outcome& outcome, journal::RunJournal& run, const SessionOptions& session, Runtime& runtime);

/// Reports an error that came before the first record of this process, so the run is as it was.
void report_refusal(const Outcome& outcome, const journal::RunFolder& folder, const SessionOptions& session,
                    Runtime& runtime);

}  // namespace opshost::cli
