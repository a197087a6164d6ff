#pragma once
// A shell that stays open between the scripts of ready steps. A script then costs one round trip, and no new channel,
// login shell or sudo.
#include <memory>
#include <optional>
#include <string>

#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/transport/connection.hpp"

namespace opshost::ssh {

/// The connection holds it while it is idle.
struct KeptShell {
  Channel channel;     ///< empty: not started yet
  CommandToken token;  ///< of the shell and of all its scripts, so that a timeout kills them together
  std::optional<std::string> as_user;
  TimePoint answered{};
};

/// The idle shell of the connection, or a new one if the command only reads. nullptr: the command needs its own
/// channel.
std::shared_ptr<KeptShell> take_kept_shell(Connection& connection, const Command& command, const RunOptions& options);

/// The input that makes the shell run the command. The shell then writes `end_mark` to stderr, and `end_mark` with the
/// exit code in three digits to stdout.
std::string kept_shell_request(const KeptShell& shell, const Command& command, const RunOptions& options,
                               const std::string& end_mark);

}  // namespace opshost::ssh
