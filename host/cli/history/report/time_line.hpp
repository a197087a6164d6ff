#pragma once
#include "host/cli/history/report/html.hpp"
#include "host/cli/history/report/story.hpp"

namespace opshost::cli {

/// Draws what ran when, one line for each host. Pauses between the sessions of a run are shortened.
void add_time_line(const Story& story, Html& page);

}  // namespace opshost::cli
