#pragma once
// Decides whether an unfinished step may run again.
#include <string>

#include "host/runtime/journal/history.hpp"

namespace opshost::journal {

/// True if the current attempt sent no change, or only repeatable ones.
bool may_repeat(const History& history, const Step& step);

/// Applies the rule of records.hpp to the current attempt's changes, for a resume, a retry and a lost reply.
///   run      no change was sent, or only repeatable ones
///   verify   `run` returned: check the goal first, then may_repeat
///   ask      an unrepeatable change was or may have been sent: `done` decides, else the operator
std::string verdict_of(const History& history, const Step& step);

/// True if a resume may have to ask the operator about the step. A step that was given up is in doubt only if a
/// clean-up may have undone its changes, and then also if they are repeatable: the run has taken the branch for its
/// failure.
bool is_in_doubt(const History& history, const Step& step);

}  // namespace opshost::journal
