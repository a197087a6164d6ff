#pragma once
// Words about a run for people, shared by the commands that show runs.
#include <string>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// Plain scripts cannot be resumed.
bool is_script(const journal::History& history);

/// True for the record of a change or of a line for the shell that a person typed at a procedure's failed step.
bool is_typed(const journal::Record& record);

/// The start of a printed command for a run: "opshost". A relative OPSHOST_STATE would not work from another directory,
/// so it is put in front as an absolute path. The first call makes the variable absolute: call it before a chdir.
const std::string& program_for_runs();

/// The command that an unfinished run needs: "opshost resume RUN", or `cleanup` if it only owes clean-ups. Empty: none.
std::string next_command(const journal::RunFolder& folder, const journal::History& history);

/// The alternative to a resume. Empty: no step with an `undo` has sent a change, or the rollback has begun.
std::string rollback_command(const journal::RunFolder& folder, const journal::History& history);

}  // namespace opshost::cli
