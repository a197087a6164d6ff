#pragma once
// Kill points for crash tests, controlled by environment variables. Without them a point does nothing.
//   OPSHOST_KILL_AT=N       SIGKILL at the N-th point that the process passes
//   OPSHOST_KILL_NEW=FILE   SIGKILL at the first point that is not in FILE yet, and adds it there:
//                           a run that is resumed again and again dies once at each point
//   OPSHOST_KILL_PART=I/N   divides those points into N parts by their subjects, and kills only in part I
//   OPSHOST_KILL_LOG=FILE   appends the name of each point passed, so that a test can count and print them
#include <functional>
#include <string>

namespace opshost {

/// `name` is the event that just happened: "journal.written". `subject` distinguishes points with the same name; it is
/// called only for OPSHOST_KILL_NEW. Without `subject`, the last one of this thread counts.
void fault_point(const char* name, const std::function<std::string()>& subject = nullptr);

}  // namespace opshost
