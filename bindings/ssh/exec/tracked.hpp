#pragma once
// Tracked commands: the host keeps pid, output and exit code until the result is recorded here. A resume reads them.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/ssh/exec/jobs.hpp"

namespace opshost::ssh {

/// What a later process needs to ask about a change; stored in the journal. Contains no secrets. If the login needs a
/// password, the script has to open the connection first.
struct TrackedNote {
  std::string module = "ssh";
  std::string kind{};
  std::string name{};
  std::string host{};
  std::optional<std::uint16_t> port{};
  std::optional<std::string> user{};
  std::optional<std::string> key{};
  std::optional<std::string> known_hosts{};
  std::optional<std::string> host_key{};
  std::vector<std::string> options{};
  std::optional<std::string> config{};
  std::optional<std::string> transport{};
  std::optional<std::string> via{};
  std::optional<std::string> as_user{};
  std::optional<std::string> as_user_method{};
  std::optional<ExitCodeList> accept{};
};
OPSHOST_RECORD(TrackedNote, "What is needed to ask a host about a command", (module, "who asks"),
               (kind, "\"run\" or \"job\""), (name, "name of the job"), (host, "the host as given"), (port, "its port"),
               (user, "the login"), (key, "file of the private key"), (known_hosts, "file of known host keys"),
               (host_key, "how to check the host key"), (options, "settings that override ssh_config"),
               (config, "file to use instead of ssh_config"), (transport, "the client that reached the host"),
               (via, "the host to go through"), (as_user, "user that the job runs as"),
               (as_user_method, "how to become that user"),
               (accept, "exit codes that count as success; default is all"))

/// Keys of the journal's notes for resumes: `tracked` says how to query a command after a crash, `untracked` why that
/// is impossible.
inline constexpr std::string_view kTrackedNote = "tracked";
inline constexpr std::string_view kUntrackedNote = "untracked";

/// The journal's note for a job on this connection.
Value tracked_note(const Connection& connection, const std::string& kind, const std::string& name,
                   const RunOptions& options = {});

/// How a command is tracked.
struct Tracking {
  std::string name;
  bool by_default = false;  ///< tracking was not requested: run it untracked if the host cannot track
  bool forget = false;      ///< the name was generated: delete the state once the result is recorded durably
};

/// Runs a command as a named job and waits for its end. If a job with this name exists, it waits for that one.
Awaitable<CommandResult> run_tracked(Call& call, std::shared_ptr<Connection> connection, Tracking tracking,
                                     Command command, RunOptions options);

/// Runs a command for a script, tracked if `options.tracked` or the place of the call asks for it.
Awaitable<CommandResult> run_for_script(Call& call, std::shared_ptr<Connection> connection, Command command,
                                        RunOptions options);
/// The same for a command that only reads: it is never tracked.
Awaitable<CommandResult> read_for_script(Call& call, std::shared_ptr<Connection> connection, Command command,
                                         RunOptions options);

struct TrackedAnswer {
  JobState state = JobState::unknown;
  std::optional<std::string> reason{};
  std::optional<CommandResult> result{};
};
OPSHOST_RECORD(TrackedAnswer, "State of a tracked command", (state, "its state"), (reason, "why the result is unknown"),
               (result, "the result, if it has ended"))

struct AskOptions {
  Duration timeout = std::chrono::seconds(60);
  bool claims = false;
};
OPSHOST_RECORD(AskOptions, "Options for asking", (timeout, "timeout for a command that still runs"),
               (claims, "a command that has not begun can no longer begin"))

/// Waits for a command's end. For a job it only checks whether it exists. Throws ssh.exit for an exit code that is not
/// in `accept`, wait.timeout, and the errors of asking the host.
Awaitable<TrackedAnswer> ask_tracked(Call& call, TrackedNote note, AskOptions options);
/// Deletes the state on the host, after the result was recorded.
Awaitable<void> forget_tracked(Call& call, TrackedNote note);

}  // namespace opshost::ssh
