#pragma once
// The parts of a report that say who and what decided: answers, facts, sessions, parameters, scripts.
#include "host/cli/history/report/html.hpp"
#include "host/cli/history/report/story.hpp"

namespace opshost::cli {

/// Questions, their answers and who gave them, also decisions about steps in doubt.
void add_answers(const Story& story, Html& page);
/// What the run read and relied on: facts, preconditions, tries; and what it logged.
void add_facts(const Story& story, Html& page);
/// Who worked on the run, and how each session ended.
void add_sessions(const Story& story, Html& page);
/// Parameters, the result, and the scripts with their checksums.
void add_origin(const Story& story, Html& page);

}  // namespace opshost::cli
