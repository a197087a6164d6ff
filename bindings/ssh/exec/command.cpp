#include "bindings/ssh/exec/command.hpp"

#include <algorithm>
#include <utility>

#include "bindings/common/last_output.hpp"
#include "bindings/common/stdout_file.hpp"
#include "bindings/net/background_call.hpp"
#include "bindings/ssh/exec/job_answer.hpp"
#include "bindings/ssh/exec/kept_shell.hpp"
#include "bindings/ssh/exec/remote_command.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::ssh {

namespace {

/// Time to find the processes and report them, in addition to the grace. It is shorter than what the host gives a
/// stopped call (Context::unwind_within, 5 s), because the result has to be reported before that.
constexpr Duration kKillTime = std::chrono::seconds(4);
/// Time for the channel to end after the command's processes are gone.
constexpr Duration kEndTime = std::chrono::seconds(1);
/// Limit for each output of a stopped job, which has to arrive within kKillTime.
constexpr std::uint64_t kMostOfStoppedJob = std::uint64_t{64} * 1024;

Error exit_error(const Connection& connection, const Command& command, const AcceptedCodes& accepted,
                 const CommandResult& result) {
  std::string message = connection.name() + ": " + shown(command) + " ended with exit code " +
                        std::to_string(result.exit_code.value_or(0));
  const auto* codes = std::get_if<ExitCodeList>(&accepted);
  if (codes != nullptr && *codes != ExitCodeList{0}) message += " (accepted: " + default_text(accepted) + ")";
  return Error("ssh.exit", message + place::last_output(command, result)).on(connection.name()).with(value_of(result));
}

Error signal_error(const Connection& connection, const Command& command, const CommandResult& result) {
  return Error("ssh.signal", connection.name() + ": " + shown(command) + " was ended by " +
                                 result.signal.value_or("a signal") + place::last_output(command, result))
      .on(connection.name())
      .with(value_of(result));
}

Error stopped_error(const Connection& connection, const Command& command, std::optional<Duration> timeout,
                    const StoppedCommand& stopped) {
  std::string message = connection.name() + ": " + shown(command);
  message += timeout ? " had not ended after " + format_duration(*timeout)
                     : " was stopped after " + humanize_duration(stopped.duration);
  if (stopped.kill_failed) {
    message += " and could not be killed (" + *stopped.kill_failed + "): it may still run";
  } else {
    message += " and was killed";
    std::string left;
    for (const std::string& process : stopped.not_killed) left += (left.empty() ? "" : ", ") + process;
    if (!left.empty()) message += "; could not be killed and may still run: " + left;
  }
  return Error(timeout ? "ssh.timeout" : "cancelled", message + place::last_output(command, stopped))
      .on(connection.name())
      .maybe_applied()
      .with(detail_of_stopped(value_of(stopped), !stopped.kill_failed && stopped.not_killed.empty()));
}

/// True if the error only reports that the call was stopped.
bool is_stop(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const Error& error) {
    return error.code() == "cancelled";
  } catch (const std::exception&) {
    return false;
  }
}

/// Ends the command of a stopped call over another channel. Ignores that the call was stopped.
class Ending {
 public:
  Ending(Call& call, std::shared_ptr<Connection> connection, const RunOptions& options, StoppedCommand& stopped)
      : background_(std::make_shared<net::BackgroundCall>(call)),
        connection_(std::move(connection)),
        options_(options),
        stopped_(stopped) {
    background_->stop_after(options.grace + kKillTime, background_);
  }

  Awaitable<void> run(RemoteCommand& remote, const CommandToken& token, const AsJob& job) {
    bool found = false;
    // The channel of a job has its output only after the end, unless the output is streamed.
    stopped_.is_output_known = job.name.empty() || !stopped_.output.empty() || !stopped_.errors.empty();
    try {
      if (!job.name.empty()) found = co_await stop_job(job.name);
      // A stopped job has already had its grace time.
      const Duration grace = job.name.empty() ? options_.grace : Duration::zero();
      bool guesses = !found;
      if (guesses) guesses = co_await has_only_own_sessions();
      found = co_await kill_marked(token, grace, guesses) || found;
    } catch (const Error& error) {
      stopped_.kill_failed = background_->stop().stopped() ? "the host did not answer in time" : error.message();
    }
    if (!job.name.empty() && !background_->stop().stopped()) co_await read_output_of_job(job.name);
    if (stopped_.kill_failed || !stopped_.not_killed.empty()) co_return;
    background_->stop_after(std::min<Duration>(kEndTime, background_->deadline() - Clock::now()), background_);
    if (co_await remote.ends(*background_)) co_return;
    stopped_.kill_failed = found ? "its channel has not ended" : "its processes were not found";
  }

 private:
  /// Reads the answer of the job script. Returns whether there was something to end.
  Awaitable<bool> stop_job(std::string name) {
    const auto tenths = std::chrono::duration_cast<std::chrono::milliseconds>(options_.grace).count() / 100;
    const JobQuestion question("stop", name, {std::to_string(tenths)});
    CommandResult answer = co_await ask(question.command);
    const JobStatus status = take_answer(*connection_, question, answer).status;
    if (status.state == JobState::running) {
      stopped_.not_killed.push_back("pid " + std::to_string(status.pid.value_or(0)) + " (job " + name + ")");
    }
    co_return status.state != JobState::never_began;
  }

  Awaitable<void> read_output_of_job(std::string name) {
    const std::uint64_t wanted = options_.max_output.bytes - std::min(options_.max_output.bytes, kBesideOutput);
    const std::uint64_t most = std::min(wanted, kMostOfStoppedJob);
    const JobQuestion question("tail", std::move(name), {std::to_string(most)});
    try {
      CommandResult answer = co_await ask(question.command);
      const JobAnswer job = take_answer(*connection_, question, answer);
      // The channel has what the login printed, which may explain why the job has not started.
      if (job.status.state != JobState::never_began) {
        if (stopped_.output.size() <= most) stopped_.output = std::move(answer.output);
        if (stopped_.errors.size() <= most) stopped_.errors = std::move(answer.errors);
        stopped_.is_output_cut = job.output_size > most || job.errors_size > most;
      }
      stopped_.is_output_known = true;
    } catch (const Error&) {
      // The message reports that the output is unknown.
    }
  }

  /// The user's master also carries the user's own shells and commands, which a guess would kill.
  Awaitable<bool> has_only_own_sessions() {
    if (!uses_openssh(connection_->options())) co_return true;
    const auto planned = co_await connection_->planned_route(*background_);
    co_return !planned.plan.has_control_path;
  }

  Awaitable<bool> kill_marked(const CommandToken& token, Duration grace, bool guesses) {
    Command script{{"/bin/sh", "-c", kill_script(token, grace, guesses)}, {}};
    const CommandResult result = co_await ask(std::move(script));
    LineSplitter lines;
    lines.feed(result.output);
    lines.finish();
    while (auto line = lines.next()) {
      if (*line == kNothingFound) co_return false;
      stopped_.not_killed.push_back(std::move(*line));
    }
    co_return true;
  }

  /// Uses a second connection if no channel is free.
  Awaitable<CommandResult> ask(Command script) {
    RunOptions how;
    how.as_user = options_.as_user;
    how.as_user_password = options_.as_user_password;
    how.accept = AnyExitCode::any;
    std::optional<Error> refused;
    CommandResult result;
    try {
      result = co_await run_quietly(*background_, connection_, script, how, false);
    } catch (const Error& error) {
      if (error.code() != "ssh.channel") throw;
      refused = error;
    }
    if (!refused) co_return result;
    const auto second = connection_->second();
    std::optional<Error> failed;
    try {
      result = co_await run_quietly(*background_, second, std::move(script), std::move(how), false);
    } catch (const Error& error) {
      failed = error;
    }
    second->close();
    if (failed) {
      throw Error(failed->code(),
                  "all channels of the connection are in use, and a second connection failed: " + failed->message());
    }
    co_return result;
  }

  std::shared_ptr<net::BackgroundCall> background_;
  std::shared_ptr<Connection> connection_;
  const RunOptions& options_;
  StoppedCommand& stopped_;
};

}  // namespace

void throw_unless_accepted(const Connection& connection, const Command& command, const AcceptedCodes& accepted,
                           const CommandResult& result) {
  if (accepts_all(accepted)) return;
  if (result.signal) throw signal_error(connection, command, result);
  if (!accepts(accepted, *result.exit_code)) throw exit_error(connection, command, accepted, result);
}

Error directory_error(const Connection& connection, const RunOptions& options, const CommandResult& result) {
  return Error("ssh.cwd", connection.name() + ": cwd " + describe(Value(*options.cwd)) + " cannot be entered" +
                              what_it_wrote("", result.errors.substr(0, result.errors.find("opshost:"))))
      .on(connection.name())
      .with(value_of(result));
}

namespace {

/// Where a quiet command gets its channel.
struct ChannelSource {
  std::shared_ptr<EarlyChannel> early{};
  bool waits = true;
};

Awaitable<CommandResult> run_quietly_once(Call& call, std::shared_ptr<Connection> connection, const Command& command,
                                          const RunOptions& options, const ChannelSource& source) {
  const CommandToken token;
  RemoteCommand remote(call, *connection, options, token);
  std::string line = command_line(command, options, token, user_switch(*connection, options.as_user_password));
  if (source.early) remote.use(source.early->take());
  co_await remote.begin(std::move(line), source.waits);
  co_await remote.hold();
  if (!remote.complete()) {
    call.saw(connection->name() + ": command: the host had not answered");
    throw Error("cancelled", connection->name() + ": command: stopped while the host had not answered")
        .on(connection->name())
        .maybe_applied();
  }
  co_return remote.finish();
}

Awaitable<CommandResult> run_quietly_from(Call& call, std::shared_ptr<Connection> connection, Command command,
                                          RunOptions options, ChannelSource source) {
  for (;;) {
    const TerminalRetry retry(*connection);
    try {
      auto result = co_await run_quietly_once(call, connection, command, options, source);
      co_return result;
    } catch (const Error& error) {
      if (!retry.may_help(error)) throw;
    }
  }
}

/// Sends the line and waits for the end of the command. If the call is stopped, ends the command and throws.
Awaitable<void> run_to_end(Call& call, std::shared_ptr<Connection> connection, const Command& command,
                           const RunOptions& options, const AsJob& job, RemoteCommand& remote,
                           const CommandToken& token, std::string line) {
  std::exception_ptr failure;
  try {
    if (!remote.was_sent()) co_await remote.begin(std::move(line));
    co_await remote.hold();
  } catch (const std::exception&) {
    failure = std::current_exception();
  }
  const bool must_end = call.stop().stopped() || (options.opened_file && options.opened_file->has_failed());
  if (!remote.complete() && remote.was_sent() && must_end) {
    const StopReason reason = call.stop().reason();
    StoppedCommand stopped = remote.stopped();
    if (!job.name.empty() && reason == StopReason::interrupted) {
      const std::string goes_on = "it continues on the host, as the job " + job.name;
      call.saw(goes_on);
      throw Error("cancelled", connection->name() + ": command: " + goes_on).on(connection->name()).maybe_applied();
    }
    Ending ending(call, connection, options, stopped);
    co_await ending.run(remote, token, job);
    call.saw("the command was still running");
    if (failure && !is_stop(failure)) std::rethrow_exception(failure);
    throw stopped_error(*connection, job.name.empty() ? command : job.command,
                        reason == StopReason::timeout ? options.timeout : std::nullopt, stopped);
  }
  if (failure) std::rethrow_exception(failure);
}

/// nullopt: the command only reads, and has to run on its own channel because the shell has ended.
Awaitable<std::optional<CommandResult>> run_in_kept_shell(Call& call, std::shared_ptr<Connection> connection,
                                                          const Command& command, const RunOptions& options,
                                                          std::shared_ptr<KeptShell> shell) {
  const bool is_new = !shell->channel;
  const AsJob none;
  const Command start{{"/bin/sh", "-s"}, {}};
  std::string end_mark = "opshost:" + random_token() + ":end";
  std::string request = kept_shell_request(*shell, command, options, end_mark);
  RemoteCommand remote(call, *connection, options, shell->token);
  remote.use_kept_shell(std::move(shell->channel), std::move(request), std::move(end_mark));
  std::string line =
      is_new ? command_line(start, options, shell->token, user_switch(*connection, options.as_user_password)) : "";
  CommandResult result;
  try {
    co_await run_to_end(call, connection, command, options, none, remote, shell->token, std::move(line));
    result = remote.finish();
  } catch (const Error&) {
    if (is_new || !options.only_reads || call.stop().stopped()) throw;
    co_return std::nullopt;
  }
  shell->channel = remote.take_channel();
  if (shell->channel) {
    shell->answered = Clock::now();
    // Under a limit of channels, another call may be waiting for this one.
    if (!connection->has_channel_limit()) connection->kept_shell = std::move(shell);
    co_return result;
  }
  if (is_new) connection->keeps_no_shell = true;
  if (options.only_reads) co_return std::nullopt;
  throw lost_command(connection->name(),
                     "its shell ended without an exit code: the command may have run, and may still run" +
                         what_it_wrote(result.output, result.errors));
}

Awaitable<CommandResult> run_line_once(Call& call, std::shared_ptr<Connection> connection, const Command& command,
                                       const RunOptions& options, const AsJob& job, bool bare_sudo) {
  if (auto shell = bare_sudo ? nullptr : take_kept_shell(*connection, command, options)) {
    auto result = co_await run_in_kept_shell(call, connection, command, options, std::move(shell));
    if (result) {
      throw_unless_accepted(*connection, command, options.accept, *result);
      co_return std::move(*result);
    }
  }
  const CommandToken token;
  RemoteCommand remote(call, *connection, options, token, job.mark);
  const UserSwitch how = user_switch(*connection, options.as_user_password);
  std::string line =
      bare_sudo ? bare_sudo_line(command, options, token, how) : command_line(command, options, token, how);
  co_await run_to_end(call, connection, command, options, job, remote, token, std::move(line));
  const bool no_directory = options.cwd && remote.found_no_directory();
  CommandResult result = remote.finish();
  // With any NOPASSWD rule, `sudo -l` also lists programs that need a password. sudo may print warnings first.
  if (bare_sudo && result.exit_code == 1 && result.output.empty() && result.errors.starts_with("sudo: ") &&
      result.errors.ends_with("sudo: a password is required\n"))
    throw Error("ssh.as_user", connection->name() + ": command: sudo asks for a password").on(connection->name());
  if (no_directory) throw directory_error(*connection, options, result);
  throw_unless_accepted(*connection, command, options.accept, result);
  co_return result;
}

Awaitable<CommandResult> run_line(Call& call, std::shared_ptr<Connection> connection, Command command,
                                  RunOptions options, AsJob job, bool bare_sudo) {
  for (;;) {
    const TerminalRetry retry(*connection);
    try {
      auto result = co_await run_line_once(call, connection, command, options, job, bare_sudo);
      co_return result;
    } catch (const Error& error) {
      if (!retry.may_help(error)) throw;
    }
  }
}

}  // namespace

Awaitable<CommandResult> run_quietly(Call& call, std::shared_ptr<Connection> connection, Command command,
                                     RunOptions options, bool waits) {
  return run_quietly_from(call, std::move(connection), std::move(command), std::move(options), {.waits = waits});
}

Awaitable<CommandResult> run_quietly_on(Call& call, std::shared_ptr<Connection> connection,
                                        std::shared_ptr<EarlyChannel> early, Command command, RunOptions options) {
  return run_quietly_from(call, std::move(connection), std::move(command), std::move(options),
                          {.early = std::move(early)});
}

Awaitable<CommandResult> run_command(Call& call, std::shared_ptr<Connection> connection, Command command,
                                     RunOptions options, AsJob job) {
  check_command(command, options);
  // Do not send a wrong password twice: that could lock the account.
  const bool may_be_bare = options.as_user && user_switch(*connection).is_plain_sudo() &&
                           options.as_user_password.empty() && !options.cwd && options.env.empty() && job.name.empty();
  const bool was_bare = may_be_bare && connection->bare_sudo.contains(*options.as_user);
  std::optional<Error> refused;
  // Safe to try both forms: if sudo refuses, nothing was started. Some sudoers rules allow the program but not a shell,
  // or the other way round.
  for (const bool bare : {was_bare, !was_bare}) {
    CommandResult result;
    try {
      result = co_await run_line(call, connection, command, options, job, bare);
    } catch (const Error& error) {
      if (error.code() != "ssh.as_user" || !may_be_bare) throw;
      if (!bare) refused = error;
      continue;
    }
    if (bare) connection->bare_sudo.insert(*options.as_user);
    co_return result;
  }
  throw Error(*refused);
}

}  // namespace opshost::ssh
