#pragma once
// A login shell or a program of a host at this terminal, for `:sh HOST` of the prompt.
#include <memory>
#include <string>

#include "bindings/ssh/exec/command_options.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::ssh {

/// Returns the shell's exit code when it has ended; 255 after the escape Enter ~ . as in ssh. Throws
/// Error("usage.argument") if stdin or stdout is no terminal, Error("ssh.lost"), and the errors of opening a channel.
Awaitable<std::int64_t> open_terminal(Call& call, std::shared_ptr<Connection> connection);

/// The same for a program. Of the options, only `cwd`, `env` and those of the user count. It also throws
/// Error("ssh.as_user"). A report is the program's output from `mark` to the next BEL, without a line break. The
/// terminal does not get it.
Awaitable<std::int64_t> run_at_terminal(Call& call, std::shared_ptr<Connection> connection, Command command,
                                        RunOptions options, std::string mark, Callback<std::string> on_report);

}  // namespace opshost::ssh
