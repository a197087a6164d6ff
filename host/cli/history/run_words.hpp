#pragma once
// Words about a run for people, shared by the commands that show runs.
#include <string>
#include <vector>

#include "host/runtime/base/program_for_runs.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// The form in which Lua has it.
Value folder_table(const journal::RunFolder& folder);

/// Those of the pending clean-ups.
ValueList owed_paths(const journal::History& history);

/// Plain scripts cannot be resumed.
bool is_script(const journal::History& history);

/// True for the record of a change or of a line for the shell that a person typed at a procedure's failed step.
bool is_typed(const journal::Record& record);

/// The path of the ctx:during block whose `leave` this clean-up stands for; empty: it is a clean-up of the script.
std::string block_of(const journal::Cleanup& cleanup);

/// The commands that the state of the run allows and that bring it nearer to an end, the usual one first. They are
/// records; stdlib/internal/operator/command.lua describes and prints them.
ValueList next_commands(const journal::RunFolder& folder, const journal::History& history);

/// Each as {action, purpose, command}, for JSON. For a report that no Lua writes.
ValueList command_list(const ValueList& commands);
/// The line of the first one; empty: there is none.
std::string next_command(const journal::RunFolder& folder, const journal::History& history);

}  // namespace opshost::cli
