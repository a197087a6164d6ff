#pragma once
// The other end of sender.hpp. It keeps the copy as a run of this machine, with a file `copy` in its folder. It reads
// stdin and answers on stdout, first with `hello FORMAT SHARES_VARIABLES PLACE LATEST`. A request is a line
// `WORD SIZE NAME` and a text of that size:
//
//   state ID              missing, or WORD FORMAT SIZE SHA256 SILENT_MS WHO about the journal that it has. WORD is
//                         free; busy if the run is connected; or taken if the journal is no copy
//   fetch ID              `file SIZE NAME` and the text for each file of the run, then end
//   ask                   `text SIZE` and the answer of stdlib/internal/team/answers.lua, or `error SIZE CODE`
//   open ID, create ID    as `state`; ready in place of free: the run is locked, and the next requests are about it
//   lock                  takes the locks of {targets, beside}; answers as `ask` does
//   unlock                no answer
//   value NAME            a file in values/; no answer
//   private NAME OFFSET   the end of a file with variables; no answer. `forget NAME` deletes one
//   records               synced; or revoked, which ends the connection of a run that waits at a question
//   remove                removed
#include <functional>
#include <string>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// Receives until stdin ends, or an open run has been silent for too long. `answer` serves `ask`. Throws Error.
void receive_copy(const std::string& protocol, const std::function<Value(const Value&)>& answer);

/// True if the folder was made for a copy, and no resume has completely taken it over.
bool is_marked_as_copy(const RunFolder& folder);
/// True for a copy that no resume has taken over.
bool is_copy(const RunFolder& folder, const History& history);
/// Call it when the record `copy` is durable, and before the run gets a copy of its own. Throws Error.
void remove_copy_mark(const RunFolder& folder);

}  // namespace opshost::journal
