#pragma once
#include <string>
#include <vector>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/scheduler.hpp"

namespace opshost::cli {

/// Runs a line with /bin/sh in the foreground of the terminal, so that Ctrl-C and Ctrl-Z are for the line alone.
/// Connections are kept alive meanwhile. Returns the exit code, as a shell tells it: 128 + N after signal N. Throws
/// Error("local.system") if no shell can be started.
int run_in_shell(fiber::Scheduler& scheduler, const std::string& line);

/// The same for a program, from within a call. `input` is its stdin. A stop of the call hangs up on the program.
Awaitable<int> run_in_foreground(Call& call, std::vector<std::string> argv, int input);

}  // namespace opshost::cli
