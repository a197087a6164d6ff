#pragma once
// Draws a run: a line for each step, group and host, as many as the terminal has room for. Pure functions.
#include <string>
#include <vector>

#include "host/cli/progress/run_tree.hpp"
#include "host/runtime/terminal/screen.hpp"

namespace opshost::progress {

/// At most `screen.height` lines, each narrower than `screen.width`. What does not fit is counted in a line of its own:
/// first what is over, then what waits, then what runs. Failures are left out last.
std::vector<std::string> picture(const RunTree& run, TimePoint now, const Screen& screen);

/// What a part does or how it ended, in words: "done", "waits; last seen: 3 of 5 nodes".
std::string status(const Part& part);

/// "0.3s", "12s", "1m12s".
std::string short_time(Duration duration);

/// "1 failed, 12 done": how the parts of a group stand.
std::string counts(const std::vector<const Part*>& parts);

}  // namespace opshost::progress
