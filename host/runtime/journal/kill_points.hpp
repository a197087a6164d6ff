#pragma once
// Names for the kill points of a journal, for crash tests (host/runtime/base/os/fault_point.hpp).
#include <string>
#include <string_view>

namespace opshost::journal {

/// The name of the kill point after these journal lines, from the last line: "intent maintenance/stop web-1 2" is the
/// step's second change in this process. It contains no times, numbers and ids, because they differ in each run. A
/// record without a step or change belongs to the last named step. Call it once for each batch of lines, on the
/// writer's thread.
std::string kill_point_subject(std::string_view lines);

}  // namespace opshost::journal
