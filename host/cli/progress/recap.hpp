#pragma once
// The end of a run for a person: its last picture, and what was done on each host. A pure function.
#include <string>

#include "host/cli/progress/picture.hpp"

namespace opshost::progress {

/// Lines for the terminal, at most about twice `screen.height`. With several hosts, a table with a line for each; those
/// without a failure share one if there are many. Empty if no step began.
std::string recap(const RunTree& run, TimePoint now, const Screen& screen);

}  // namespace opshost::progress
