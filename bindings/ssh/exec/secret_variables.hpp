#pragma once
// Gives a command on a host environment variables that are secrets. A command line is visible to all users of the host,
// so the values are sent as the first lines of stdin, and the shell reads them before it starts the command.
#include <string>

#include "bindings/ssh/exec/command_options.hpp"

namespace opshost::ssh {

/// The shell commands that read and export these variables, each ended by "; ". Empty: `env` has no secret.
std::string script_for_secret_variables(const RunOptions& options);

/// The lines for that script, followed by the command's own stdin. Never store or print it.
std::string input_with_secret_variables(const RunOptions& options);

}  // namespace opshost::ssh
