#pragma once
// Jobs: commands that outlive our connection. The host stores pid, output and exit code of each in a folder with the
// job's name. So they can be read after a lost connection or a crash of ours.
#include <memory>
#include <optional>
#include <string>

#include "bindings/common/environment.hpp"
#include "bindings/ssh/exec/command_options.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::ssh {

enum class JobState : std::uint8_t { never_began, running, ended, unknown };
OPSHOST_ENUM(JobState, "State of a job", (never_began, "never_began"), (running, "running"), (ended, "ended"),
             (unknown, "unknown"))

struct JobStatus {
  JobState state = JobState::never_began;
  std::optional<std::int64_t> pid{};
  std::optional<std::int64_t> exit_code{};
  std::optional<std::string> reason{};
};
OPSHOST_RECORD(JobStatus, "The status of a job on its host", (state, "its state"),
               (pid, "while it runs: leader of its process group"),
               (exit_code, "after its end: its exit code; 128 plus the signal's number if a signal ended it"),
               (reason, "if its state is unknown: the reason"))

struct JobOptions {
  net::SecretText input{};
  place::Environment env{};
  std::optional<std::string> cwd{};
  std::optional<std::string> as_user{};
  Secret as_user_password{};
  bool repeatable = false;
};
OPSHOST_RECORD(
    JobOptions, "Options for starting a job", (input, "text for its stdin; default is an empty stdin", named("stdin")),
    (env, "environment variables to set. Texts are visible on the host's command line; secrets are sent over stdin"),
    (cwd, "working directory; default is the login's home"),
    (as_user, "user to run it as; the job then belongs to that user"),
    (as_user_password, "password for sudo, su or doas, an ops.secret; sent over stdin"),
    (repeatable, "true if the job is idempotent, so that a resume may start it again"))

struct JobOwner {
  std::optional<std::string> as_user{};
  Secret as_user_password{};
};
OPSHOST_RECORD(JobOwner, "Options for finding a job", (as_user, "user that it runs as; default is the login"),
               (as_user_password, "password for sudo, su or doas, an ops.secret; sent over stdin"))

struct JobWaitOptions {
  Duration timeout = std::chrono::seconds(60);
  Duration every = std::chrono::seconds(1);
  AcceptedCodes accept = ExitCodeList{0};
  Size max_output = 16_MiB;
};
OPSHOST_RECORD(JobWaitOptions, "Options for waiting for a job", (timeout, "timeout; the job continues after it"),
               (every, "time between two polls"), (accept, "exit codes that count as success, or \"any\""),
               (max_output, "limit for each output, in bytes; of a longer stdout, only `stdout_tail` can be read"))

struct FollowOptions {
  std::optional<Duration> timeout{};
  Duration every = std::chrono::milliseconds(500);
};
OPSHOST_RECORD(FollowOptions, "Options for following a job",
               (timeout, "timeout for each line; by default none, but 60s in a procedure. The job continues after it"),
               (every, "time between two polls"))

struct JobLine {
  std::string stream{};
  std::string text{};
};
OPSHOST_RECORD(JobLine, "A line of a job's output", (stream, "\"stdout\" or \"stderr\""),
               (text, "the line without its end; lines over 1MiB come in pieces"))

struct JobStopOptions {
  Duration grace = std::chrono::seconds(10);
};
OPSHOST_RECORD(JobStopOptions, "Options for stopping a job", (grace, "time between SIGTERM and SIGKILL"))

class Job {
 public:
  Job(std::shared_ptr<Connection> connection, std::string name, JobOwner owner = {})
      : connection_(std::move(connection)), name_(std::move(name)), owner_(std::move(owner)) {}

  [[nodiscard]] std::string subject() const { return "job " + name_ + " on " + subject_of(connection_->options()); }
  [[nodiscard]] std::string lasting_subject() const { return "job " + name_ + " on " + connection_->lasting_subject(); }

  Awaitable<JobStatus> status(Call& call);
  /// The same, but a job that has not begun can no longer begin.
  Awaitable<JobStatus> claim(Call& call);
  /// Waits for its end and returns its output. Throws ssh.exit, ssh.job_unknown, wait.timeout.
  Awaitable<CommandResult> wait_exited(Call& call, JobWaitOptions options);
  /// Its output line by line, from the start of the job to its end. Empty for a job that never started.
  [[nodiscard]] Stream<JobLine> follow(FollowOptions options) const;
  Awaitable<JobStatus> stop(Call& call, JobStopOptions options);
  /// Deletes the job's folder on the host. Throws ssh.job_running.
  Awaitable<void> forget(Call& call);

 private:
  Awaitable<void> until_ended(Call& call, JobWaitOptions options);
  [[nodiscard]] RunOptions as_owner() const;

  std::shared_ptr<Connection> connection_;
  std::string name_;
  JobOwner owner_;
};

/// Starts a job. If one with this name exists, returns that one instead.
Awaitable<std::shared_ptr<Job>> start_job(Call& call, std::shared_ptr<Connection> connection, std::string name,
                                          Command command, JobOptions options);

/// The options of the command that a job runs.
RunOptions run_options_of(const JobOptions& options);

}  // namespace opshost::ssh
