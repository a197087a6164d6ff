#include "bindings/ssh/exec/jobs.hpp"

#include <utility>

#include "bindings/common/last_output.hpp"
#include "bindings/ssh/exec/command.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/job_answer.hpp"
#include "bindings/ssh/exec/secret_variables.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "bindings/ssh/exec/tracked.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::ssh {

namespace {

/// Limit for each output per poll.
constexpr std::size_t kMostALook = 1U << 20U;

Awaitable<JobStatus> ask(Call& call, std::shared_ptr<Connection> connection, JobQuestion question, RunOptions how) {
  how.accept = AnyExitCode::any;
  CommandResult result = co_await run_quietly(call, connection, question.command, std::move(how));
  co_return take_answer(*connection, question, result).status;
}

Error wait_error(const Connection& connection, const std::string& name, Duration timeout,
                 const std::optional<JobStatus>& seen) {
  const std::string last = seen ? "it is still running (pid " + std::to_string(seen->pid.value_or(0)) + ")"
                                : "the host has not reported its state";
  return Error("wait.timeout",
               connection.name() + ": job " + name + " had not ended after " + format_duration(timeout) + "; " + last)
      .on(connection.name())
      .with(ValueMap{{"seen", seen ? "running" : "no answer"}});
}

}  // namespace

RunOptions Job::as_owner() const {
  RunOptions how;
  how.as_user = owner_.as_user;
  how.as_user_password = owner_.as_user_password;
  return how;
}

Awaitable<JobStatus> Job::status(Call& call) {
  JobQuestion question("status", name_);
  RunOptions how = as_owner();
  co_return co_await ask(call, connection_, std::move(question), std::move(how));
}

Awaitable<JobStatus> Job::claim(Call& call) {
  JobQuestion question("claim", name_);
  RunOptions how = as_owner();
  co_return co_await ask(call, connection_, std::move(question), std::move(how));
}

Awaitable<void> Job::until_ended(Call& call, JobWaitOptions options) {
  const auto connection = connection_;
  const std::string name = name_;
  std::optional<JobStatus> seen;
  try {
    for (;;) {
      JobStatus now = co_await status(call);
      if (now.state != JobState::running) co_return;
      seen = std::move(now);
      call.saw("job " + name + " runs (pid " + std::to_string(seen->pid.value_or(0)) + ")");
      co_await pause_for(call, options.every);
      if (call.stop().stopped()) Session::throw_stopped();
    }
  } catch (const Error&) {
    if (call.stop().reason() != StopReason::timeout) throw;
    throw wait_error(*connection, name, options.timeout, seen);
  }
}

Awaitable<CommandResult> Job::wait_exited(Call& call, JobWaitOptions options) {
  const auto connection = connection_;
  const std::string name = name_;
  co_await until_ended(call, options);
  const JobQuestion question("wait", name, {std::to_string(options.max_output.bytes)});
  RunOptions how = as_owner();
  how.max_output = Size{options.max_output.bytes + kBesideOutput};
  CommandResult answer = co_await run_quietly(call, connection, question.command, std::move(how));
  JobResult job = result_of(*connection, question, std::move(answer), options.max_output);
  const Command shown{{"job " + name}, "job " + name, place::is_in_sensitive_step(call)};
  throw_unless_accepted(*connection, shown, options.accept, job.result);
  co_return std::move(job.result);
}

Awaitable<JobStatus> Job::stop(Call& call, JobStopOptions options) {
  const auto tenths = std::chrono::duration_cast<std::chrono::milliseconds>(options.grace).count() / 100;
  JobQuestion question("stop", name_, {std::to_string(tenths)});
  RunOptions how = as_owner();
  co_return co_await ask(call, connection_, std::move(question), std::move(how));
}

Awaitable<void> Job::forget(Call& call) {
  const auto connection = connection_;
  const std::string name = name_;
  JobQuestion question("forget", name);
  RunOptions how = as_owner();
  const JobStatus status = co_await ask(call, connection, std::move(question), std::move(how));
  if (status.state == JobState::running) {
    throw Error("ssh.job_running", connection->name() + ": job " + name + " runs (pid " +
                                       std::to_string(status.pid.value_or(0)) + "): stop it first")
        .on(connection->name());
  }
}

namespace {

/// Follows the output of a job and remembers its position. It polls, so a lost connection loses no output.
class Follower {
 public:
  Follower(std::shared_ptr<Connection> connection, std::string name, RunOptions as_owner, FollowOptions options)
      : connection_(std::move(connection)), name_(std::move(name)), as_owner_(std::move(as_owner)), options_(options) {}

  Awaitable<std::optional<JobLine>> next(Call& call) {
    while (true) {
      if (auto line = take(output_, "stdout")) co_return line;
      if (auto line = take(errors_, "stderr")) co_return line;
      if (ended_ && last_.status.state != JobState::ended) throw unknown_job(*connection_, name_, last_.status);
      if (ended_) throw_if_cut(*connection_, name_, last_);
      if (ended_) co_return std::nullopt;
      co_await look(call);
      if (ended_ || output_.lines.has_line() || errors_.lines.has_line()) continue;
      call.saw(connection_->name() + ": job " + name_ + " runs and has written nothing more");
      co_await pause_for(call, options_.every);
      if (call.stop().stopped()) Session::throw_stopped();
    }
  }

 private:
  struct Output {
    std::uint64_t offset = 0;
    LineSplitter lines;
  };

  static std::optional<JobLine> take(Output& output, const char* stream) {
    auto text = output.lines.next();
    if (!text) return std::nullopt;
    return JobLine{.stream = stream, .text = std::move(*text)};
  }

  Awaitable<void> look(Call& call) {
    const JobQuestion question(
        "since", name_, {std::to_string(output_.offset), std::to_string(errors_.offset), std::to_string(kMostALook)});
    RunOptions how = as_owner_;
    how.max_output = Size{kMostALook + kBesideOutput};
    CommandResult answer = co_await run_quietly(call, connection_, question.command, std::move(how));
    last_ = take_answer(*connection_, question, answer);
    feed(output_, answer.output);
    feed(errors_, answer.errors);
    ended_ = last_.status.state != JobState::running && answer.output.size() < kMostALook &&
             answer.errors.size() < kMostALook;
    if (!ended_) co_return;
    output_.lines.finish();
    errors_.lines.finish();
  }

  static void feed(Output& output, const std::string& bytes) {
    output.offset += bytes.size();
    output.lines.feed(bytes);
  }

  std::shared_ptr<Connection> connection_;
  std::string name_;
  RunOptions as_owner_;
  FollowOptions options_;
  JobAnswer last_;
  Output output_;
  Output errors_;
  bool ended_ = false;
};

}  // namespace

Stream<JobLine> Job::follow(FollowOptions options) const {
  auto follower = std::make_shared<Follower>(connection_, name_, as_owner(), options);
  return Stream<JobLine>([follower](Call& call) { return follower->next(call); }, !options.timeout);
}

RunOptions run_options_of(const JobOptions& options) {
  RunOptions how;
  how.input = options.input;
  how.env = options.env;
  how.cwd = options.cwd;
  how.as_user = options.as_user;
  how.as_user_password = options.as_user_password;
  return how;
}

Awaitable<std::shared_ptr<Job>> start_job(Call& call, std::shared_ptr<Connection> connection, std::string name,
                                          Command command, JobOptions options) {
  RunOptions how = run_options_of(options);
  check_command(command, how);
  refuse_unused_password(how.as_user, how.as_user_password);
  const JobQuestion question("start", name, begin_arguments(command, how));
  if (!call.change_key().empty()) {
    Value note = tracked_note(*connection, "job", name, how);
    const std::string key(kTrackedNote);
    co_await call.note_durably(key, std::move(note));
  }
  how.input = input_with_secret_variables(how);
  how.env.clear();
  const auto cwd = std::exchange(how.cwd, std::nullopt);
  how.accept = AnyExitCode::any;
  CommandResult answer = co_await run_quietly(call, connection, question.command, std::move(how));
  const JobAnswer job = take_answer(*connection, question, answer);
  if (job.status.state == JobState::never_began) throw unknown_job(*connection, name, job.status);
  if (job.status.pid) call.note("pid", *job.status.pid);
  co_return std::make_shared<Job>(connection, name, JobOwner{options.as_user, options.as_user_password});
}

}  // namespace opshost::ssh
