#pragma once
#include <string>

namespace opshost::ssh {

/// The script that manages jobs on the host, in POSIX shell: sh -c SCRIPT opshost-job VERB NAME ARGUMENT... The first
/// line of its output is the job's state; see job_script.cpp.
extern const std::string kJobScript;

}  // namespace opshost::ssh
