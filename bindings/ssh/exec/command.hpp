#pragma once
// Runs commands on a host.
#include <memory>

#include "bindings/ssh/exec/command_options.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::ssh {

/// Options for a command that runs as a job, which the host keeps track of.
struct AsJob {
  std::string name{};  ///< empty: not a job
  std::string mark{};  ///< a line of stdout that contains it belongs to the job script from there on, and is not passed
                       ///< to `on_line`
  Command command{};   ///< the command to show in errors
};

/// Runs a command to its end. If the call is stopped, the command is ended with all its processes: SIGTERM, after
/// `grace` SIGKILL. This includes a job that another call has started. Only an interrupted opshost leaves a job
/// running.
///
/// Throws the errors of opening a connection, and Error with code
///   usage.argument   an invalid argument, variable or path
///   ssh.exit         an exit code that is not in `accept` (detail: CommandResult)
///   ssh.signal       ended by a signal that we did not send (detail: CommandResult)
///   ssh.timeout      killed after the timeout (detail: StoppedCommand)
///   ssh.cwd          `cwd` cannot be entered
///   ssh.as_user      sudo refuses
///   ssh.shell        the login did not start the command
///   ssh.lost         the connection was lost while it ran
Awaitable<CommandResult> run_command(Call& call, std::shared_ptr<Connection> connection, Command command,
                                     RunOptions options, AsJob job = {});

/// Like run_command, but accepts every exit code, and kills nothing if the call is stopped: the script may finish its
/// work. `waits`: wait for a free channel; otherwise it may throw Error("ssh.channel").
Awaitable<CommandResult> run_quietly(Call& call, std::shared_ptr<Connection> connection, Command command,
                                     RunOptions options, bool waits = true);
/// The same on the early channel, if there is one and it is open.
Awaitable<CommandResult> run_quietly_on(Call& call, std::shared_ptr<Connection> connection,
                                        std::shared_ptr<EarlyChannel> early, Command command, RunOptions options);

Error directory_error(const Connection& connection, const RunOptions& options, const CommandResult& result);
void throw_unless_accepted(const Connection& connection, const Command& command, const AcceptedCodes& accepted,
                           const CommandResult& result);

}  // namespace opshost::ssh
