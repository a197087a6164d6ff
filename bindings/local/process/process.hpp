#pragma once
// Runs programs on this machine.
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bindings/common/command.hpp"
#include "bindings/common/environment.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::local {

struct RunOptions : place::RunOptions {
  place::Environment env{};
  Duration timeout = std::chrono::seconds(60);
};
OPSHOST_DERIVED_RECORD(RunOptions, place::RunOptions, "Options for running a program",
                       (env, "environment variables to add to opshost's own"),
                       (timeout,
                        "timeout; the program is then killed with all its child processes. The default is 1h for "
                        "`run`, and a step's `timeout` raises it"))

using place::CommandResult;

struct StoppedCommand : place::StoppedCommand {
  std::int64_t pid = 0;
  std::vector<std::string> not_killed{};
};
OPSHOST_DERIVED_RECORD(StoppedCommand, place::StoppedCommand, "A program that was terminated before it finished",
                       (pid, "its process id"), (not_killed, "processes that could not be killed: \"pid 71 (java)\""))

/// Runs a program to its end. If the call is stopped, the program is ended with all its processes: SIGTERM, after
/// `grace` SIGKILL.
///
/// Throws Error with code
///   usage.argument      an invalid argument, variable or path
///   local.not_found     no such program, or its interpreter is missing
///   local.permission    the program is not executable, or we cannot switch to `as_user`
///   local.cwd           `cwd` cannot be entered
///   local.user_unknown  no user `as_user`
///   local.exit          an exit code that is not in `accept` (detail: CommandResult)
///   local.signal        ended by a signal that we did not send (detail: CommandResult)
///   local.timeout       killed after the timeout (detail: StoppedCommand)
///   local.system        no process, memory or descriptor left (detail: SystemFailure)
Awaitable<CommandResult> run_process(Call& call, Command command, RunOptions options);

/// Throws Error("usage.argument") for what no program can be started with.
void check_command(const Command& command, const RunOptions& options);

}  // namespace opshost::local
