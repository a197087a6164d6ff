#pragma once
// Runs programs in a container.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bindings/common/command.hpp"
#include "bindings/common/environment.hpp"
#include "bindings/docker/container/container.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::docker {

struct RunOptions : place::RunOptions {
  place::Environment env{};
  bool pty = false;
  Duration timeout = std::chrono::seconds(60);
};
OPSHOST_DERIVED_RECORD(
    RunOptions, place::RunOptions, "Options for running a program in a container",
    (env, "environment variables to add to those of the container"),
    (pty, "allocate a terminal; both outputs then arrive as stdout, and the end of stdin is sent as Ctrl-D"),
    (timeout,
     "timeout; the program is then killed with all its child processes, which needs sh and grep in the container. "
     "The default is 1h for `run`, and a step's `timeout` raises it"))

struct CommandResult : place::CommandOutput {
  std::int64_t exit_code = 0;
  std::string exec_id{};
};
OPSHOST_DERIVED_RECORD(CommandResult, place::CommandOutput, "The result of a program in a container",
                       (exit_code, "its exit code; 128 plus the signal's number if a signal ended it"),
                       (exec_id, "the engine's id for this run"))

struct StoppedCommand : place::StoppedCommand {
  std::string exec_id{};
  bool ended = false;
};
OPSHOST_DERIVED_RECORD(StoppedCommand, place::StoppedCommand, "A program that was terminated before it finished",
                       (exec_id, "the engine's id for this run"), (ended, "false: it may still run"))

struct ExecStatus {
  std::string id{};
  std::string container_id{};
  bool running = false;
  std::optional<std::int64_t> exit_code{};
  std::optional<std::int64_t> pid{};
  std::vector<std::string> argv{};
};
OPSHOST_RECORD(ExecStatus, "The engine's record of a program run in a container", (id, "its id"),
               (container_id, "the container"), (running, "true: it has not ended yet"),
               (exit_code, "nil while it runs, and if it never started"),
               (pid, "its pid on the host; nil: it never started"), (argv, "its command"))

// Container::run runs a program in a container to its end. It records the run's id ("exec_id") before the program
// starts. If the call is stopped, the program is ended with all its processes: SIGTERM, after `grace` SIGKILL.

/// nullopt: the engine has no record any more. It drops the record five to ten minutes after the program's end, and
/// also when the container ends or the engine restarts.
Awaitable<std::optional<ExecStatus>> find_exec(Call& call, std::shared_ptr<Connection> engine, std::string id);

/// Throws Error("usage.argument") for what no program can be started with.
void check_command(const Command& command, const RunOptions& options);

}  // namespace opshost::docker
