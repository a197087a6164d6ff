#pragma once
// Options and results of commands on a host.
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bindings/common/command.hpp"
#include "bindings/common/environment.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::ssh {

/// true, false, or the name of the tracked command.
using TrackedChoice = std::variant<bool, std::string>;

struct RunOptions : place::RunOptions {
  place::Environment env{};
  Secret as_user_password{};
  bool pty = false;
  std::optional<Duration> timeout{};
  std::optional<TrackedChoice> tracked{};
  bool only_reads = false;  ///< not an option of scripts: the call is `read`
};
OPSHOST_DERIVED_RECORD(
    RunOptions, place::RunOptions, "Options for running a command on a host",
    (env, "environment variables to set. Texts are visible on the host's command line; secrets are sent over stdin"),
    (as_user_password, "password for sudo, su or doas, an ops.secret; sent over stdin"),
    (pty, "allocate a terminal; stderr then arrives as stdout"),
    (timeout,
     "timeout; the command is then killed with all its child processes. Default is the connection's, or else 1h "
     "for `run` and 60s plus `grace` for `read`. A step's `timeout` raises the default"),
    (tracked,
     "for `run`: the host keeps pid, output and exit code, so the command survives a lost connection, and a resume can "
     "read its result. A name instead of true: a second run with the same name returns the result of the first. "
     "Default is true in a step of a procedure, if the host has setsid and a writable directory, and without `pty` "
     "or `stdout_file`. "
     "The output stays on the host's disk until the result is recorded"))

using place::CommandResult;

struct StoppedCommand : place::StoppedCommand {
  std::vector<std::string> not_killed{};
};
OPSHOST_DERIVED_RECORD(StoppedCommand, place::StoppedCommand, "A command that was terminated before it finished",
                       (not_killed, "processes that could not be killed: \"pid 71 (java)\""))

}  // namespace opshost::ssh
