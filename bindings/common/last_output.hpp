#pragma once
// The end of the message of a failed command, the same for every binding.
#include <string>

#include "bindings/common/command.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::place {

/// "; stderr: a | b; stdout: c". The error must have the same output as its detail: the journal of a sensitive step
/// finds the text by it (host/runtime/journal/sensitive_output.hpp).
std::string last_output(const Command& command, const CommandOutput& result);
std::string last_output(const Command& command, const CommandResult& result);
std::string last_output(const Command& command, const StoppedCommand& stopped);

/// For a Command that the script did not pass to this call, such as that of a job.
bool is_in_sensitive_step(Call& call);

}  // namespace opshost::place
