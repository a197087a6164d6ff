#pragma once
// A login shell or a program of a host at this terminal, for `:ssh` and the shell mode of the prompt.
#include <memory>

#include "bindings/ssh/exec/command_options.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::ssh {

/// Returns the shell's exit code when it has ended; 255 after the escape Enter ~ . as in ssh. Throws
/// Error("usage.argument") if stdin or stdout is no terminal, Error("ssh.lost"), and the errors of opening a channel.
Awaitable<std::int64_t> open_terminal(Call& call, std::shared_ptr<Connection> connection);

/// The same for a program. Of the options, only `cwd`, `env` and those of the user count. It also throws
/// Error("ssh.as_user").
Awaitable<std::int64_t> run_at_terminal(Call& call, std::shared_ptr<Connection> connection, Command command,
                                        RunOptions options);

}  // namespace opshost::ssh
