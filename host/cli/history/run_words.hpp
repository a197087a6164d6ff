#pragma once
// Words about a run for people, shared by the commands that show runs.
#include <cstdint>
#include <string>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// Milliseconds since 1970 of a record's time; 0: none.
std::int64_t millis_of(const std::string& time);

/// The time between two records, for people; empty if one is missing.
std::string took(const std::string& from, const std::string& until);

/// The time from a step's first begin to its end; empty if it has none. It says when that includes the wait for a
/// resume. The wait cannot be subtracted: no record tells when a process was killed.
std::string took(const journal::Step& step);

/// The text of a stored value; for a damaged file its error, so that the rest is still shown.
std::string kept_text(const journal::RunFolder& folder, const Value& field);

/// "MESSAGE [CODE]" of an error in a record. It may have several lines.
std::string error_text(const Value& error);

/// Plain scripts cannot be resumed.
bool is_script(const journal::History& history);

/// True for the record of a change or of a line for the shell that a person typed at a procedure's failed step.
bool is_typed(const journal::Record& record);

/// The start of a printed command for a run: "opshost". A relative OPSHOST_STATE would not work from another directory,
/// so it is put in front as an absolute path. The first call makes the variable absolute: call it before a chdir.
const std::string& program_for_runs();

/// The command that an unfinished run needs: "opshost resume RUN", or `cleanup` if it only owes clean-ups. Empty: none.
std::string next_command(const journal::RunFolder& folder, const journal::History& history);

}  // namespace opshost::cli
