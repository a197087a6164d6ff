#include "bindings/ssh/exec/tracked.hpp"

#include <utility>

#include "bindings/common/stdout_file.hpp"
#include "bindings/net/background_call.hpp"
#include "bindings/ssh/exec/command.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/job_answer.hpp"
#include "bindings/ssh/exec/secret_variables.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::ssh {

namespace {

/// Time to delete a command's state on the host while its fiber waits. If that fails, the host deletes it after a week.
constexpr Duration kForgetTime = std::chrono::seconds(2);

/// The script's own connection to that host. Opens a new one if the journal has everything needed for it.
std::shared_ptr<Connection> connection_of(const Call& call, const TrackedNote& note) {
  if (auto known = Connection::find(call.executor(), [&note](const Connection& connection) {
        const ConnectOptions& options = connection.options();
        return options.host == note.host && options.port == note.port && options.user == note.user &&
               options.options == note.options && options.config == note.config && connection.via_name() == note.via &&
               (!note.as_user_method || method_text(options) == note.as_user_method);
      })) {
    return known;
  }
  if (note.via) {
    throw Error("ssh.unreachable", "host " + note.host + " is reached through " + *note.via +
                                       ", which the script has not connected to yet: open that connection first");
  }
  ConnectOptions options;
  options.host = note.host;
  options.port = note.port;
  options.user = note.user;
  options.key = note.key;
  options.known_hosts = note.known_hosts;
  options.host_key = note.host_key;
  options.options = note.options;
  options.config = note.config;
  options.transport = note.transport;
  if (note.as_user_method) options.as_user_method = *note.as_user_method;
  return Connection::shared(call.executor(), options);
}

RunOptions as_owner(const TrackedNote& note) {
  RunOptions how;
  how.as_user = note.as_user;
  how.accept = AnyExitCode::any;
  return how;
}

Awaitable<void> forget(Call& call, std::shared_ptr<Connection> connection, std::string name, RunOptions how,
                       std::shared_ptr<EarlyChannel> early) {
  const auto background = std::make_shared<net::BackgroundCall>(call);
  background->stop_after(kForgetTime, background);
  try {
    const JobQuestion question("forget", std::move(name));
    co_await run_quietly_on(*background, std::move(connection), std::move(early), question.command, std::move(how));
  } catch (const Error&) {
    // The only cost is a small folder on the host for a week.
  }
}

void forget_after_outcome(Call& call, const std::shared_ptr<Connection>& connection, const std::string& name,
                          const RunOptions& options, const std::shared_ptr<EarlyChannel>& early) {
  RunOptions how;
  how.as_user = options.as_user;
  how.as_user_password = options.as_user_password;
  how.accept = AnyExitCode::any;
  call.after_outcome([&call, connection, name, how, early] { return forget(call, connection, name, how, early); });
}

/// False if the command may have survived its timeout. A resume then needs its result.
bool was_killed(const Error& error) {
  const auto* stated = internal_field(error, "was_killed");
  return error.code() == "ssh.timeout" && stated != nullptr && *stated == Value(true);
}

Awaitable<TrackedAnswer> answer_of(Call& call, TrackedNote note, AskOptions options) {
  const auto connection = connection_of(call, note);
  Job job(connection, note.name, JobOwner{.as_user = note.as_user});
  auto asking = options.claims ? job.claim(call) : job.status(call);
  const JobStatus status = co_await std::move(asking);
  TrackedAnswer answer{.state = status.state, .reason = status.reason, .result = {}};
  const bool has_end = status.state == JobState::running || status.state == JobState::ended;
  if (note.kind == "job" || !has_end) co_return answer;
  JobWaitOptions wait;
  wait.timeout = options.timeout;
  if (note.accept) {
    wait.accept = *note.accept;
  } else {
    wait.accept = AnyExitCode::any;
  }
  answer.result = co_await job.wait_exited(call, std::move(wait));
  answer.state = JobState::ended;
  co_return answer;
}

/// Whether and how a command is tracked, from `options.tracked` and the place of the call; nullopt: it is not.
std::optional<Tracking> tracking_of(const Call& call, const RunOptions& options) {
  if (options.tracked) {
    if (const auto* name = std::get_if<std::string>(&*options.tracked)) return Tracking{.name = *name};
    if (!std::get<bool>(*options.tracked)) return std::nullopt;
  }
  const bool in_step = !call.change_key().empty();
  if (!options.tracked && (!in_step || options.pty || options.stdout_file)) return std::nullopt;
  std::string name = "opshost." + (in_step ? call.change_key() : random_token());
  return Tracking{.name = std::move(name), .by_default = !options.tracked, .forget = true};
}

/// Runs the command untracked. The journal records why it cannot be queried later.
Awaitable<CommandResult> run_untracked(Call& call, std::shared_ptr<Connection> connection, Command command,
                                       RunOptions options, std::string why) {
  Value reason(std::move(why));
  const std::string key(kUntrackedNote);
  co_await call.note_durably(key, std::move(reason));
  co_return co_await run_command(call, std::move(connection), std::move(command), std::move(options), AsJob{});
}

}  // namespace

Value tracked_note(const Connection& connection, const std::string& kind, const std::string& name,
                   const RunOptions& options) {
  const ConnectOptions& how = connection.options();
  TrackedNote note;
  note.kind = kind;
  note.name = name;
  note.host = how.host;
  note.port = how.port;
  note.user = how.user;
  note.key = how.key;
  note.known_hosts = how.known_hosts;
  note.host_key = how.host_key;
  note.options = how.options;
  note.config = how.config;
  // Also if the environment has selected it, which a resume may lack.
  note.transport = uses_openssh(how) ? std::optional<std::string>("openssh") : how.transport;
  note.via = connection.via_name();
  note.as_user = options.as_user;
  if (options.as_user) note.as_user_method = method_text(how);
  if (const auto* codes = std::get_if<ExitCodeList>(&options.accept)) note.accept = *codes;
  return value_of(note);
}

Awaitable<CommandResult> run_tracked(Call& call, std::shared_ptr<Connection> connection, Tracking tracking,
                                     Command command, RunOptions options) {
  check_command(command, options);
  std::vector<std::string> arguments = begin_arguments(command, options);
  const bool streams = options.on_line || options.shows_last_line;
  if (!streams) arguments.insert(arguments.begin(), std::to_string(options.max_output.bytes));
  const JobQuestion question(streams ? "stream" : "run", tracking.name, arguments);
  const AsJob job{.name = question.name, .mark = question.mark, .command = command};
  RunOptions plain = options;
  Value note = tracked_note(*connection, "run", job.name, options);
  const std::string key(kTrackedNote);
  co_await call.note_durably(key, std::move(note));
  options.cwd.reset();
  options.input = input_with_secret_variables(options);
  options.env.clear();
  options.accept = AnyExitCode::any;
  options.max_output = Size{options.max_output.bytes + kBesideOutput};
  std::optional<Error> failed;
  CommandResult answer;
  const auto early = tracking.forget ? connection->open_early_channel() : nullptr;
  try {
    answer = co_await run_command(call, connection, question.command, std::move(options), job);
  } catch (const Error& error) {
    failed = error;
  }
  // Tracking needs a shell on the host, but sudo may allow this login to run only some programs as that user.
  if (failed && may_allow_bare_sudo(*connection, *failed) && tracking.by_default && plain.as_user_password.empty()) {
    std::string why = "sudo does not allow a shell as " + plain.as_user.value_or("");
    auto untracked = co_await run_untracked(call, connection, std::move(command), std::move(plain), std::move(why));
    co_return untracked;
  }
  if (failed) {
    if (tracking.forget && was_killed(*failed)) forget_after_outcome(call, connection, job.name, plain, early);
    throw Error(*failed);
  }
  std::string why = no_place(question, answer);
  if (tracking.by_default && !why.empty()) {
    connection->cannot_track = why;
    auto pending = run_untracked(call, connection, std::move(command), std::move(plain), std::move(why));
    auto untracked = co_await std::move(pending);
    co_return untracked;
  }
  JobResult ended =
      result_of(*connection, question, std::move(answer), plain.max_output, static_cast<bool>(plain.on_line));
  if (tracking.forget) forget_after_outcome(call, connection, job.name, plain, early);
  if (ended.no_directory) throw directory_error(*connection, plain, ended.result);
  throw_unless_accepted(*connection, command, plain.accept, ended.result);
  co_return std::move(ended.result);
}

namespace {

Awaitable<CommandResult> run_tracked_or_not(Call& call, std::shared_ptr<Connection> connection, Command command,
                                            RunOptions options) {
  refuse_unused_password(options.as_user, options.as_user_password);
  if (!options.timeout) options.timeout = connection->default_timeout().value_or(kTimeout) + options.grace;
  auto tracking = tracking_of(call, options);
  std::string why = options.pty ? "it has a terminal" : "tracked = false";
  if (options.stdout_file) why = place::kStdoutFileIsUntracked;
  if (tracking && tracking->by_default && connection->cannot_track) {
    why = *connection->cannot_track;
  } else if (tracking) {
    return run_tracked(call, std::move(connection), std::move(*tracking), std::move(command), std::move(options));
  } else if (call.change_key().empty()) {
    return run_command(call, std::move(connection), std::move(command), std::move(options));
  }
  return run_untracked(call, std::move(connection), std::move(command), std::move(options), std::move(why));
}

Awaitable<CommandResult> run_into_file(Call& call, std::shared_ptr<Connection> connection, Command command,
                                       RunOptions options) {
  check_command(command, options);
  const auto file = co_await place::StdoutFile::open(call, *options.stdout_file);
  options.opened_file = file;
  auto running = run_tracked_or_not(call, std::move(connection), std::move(command), std::move(options));
  CommandResult result = co_await std::move(running);
  co_await file->put_in_place(call, result.output_open);
  co_return result;
}

}  // namespace

Awaitable<CommandResult> run_for_script(Call& call, std::shared_ptr<Connection> connection, Command command,
                                        RunOptions options) {
  const auto run = options.stdout_file ? run_into_file : run_tracked_or_not;
  return run(call, std::move(connection), std::move(command), std::move(options));
}

Awaitable<CommandResult> read_for_script(Call& call, std::shared_ptr<Connection> connection, Command command,
                                         RunOptions options) {
  if (options.tracked) {
    throw Error("usage.argument", "tracked is an option of `run`: a program that only reads is not tracked");
  }
  options.only_reads = true;
  return run_for_script(call, std::move(connection), std::move(command), std::move(options));
}

Awaitable<TrackedAnswer> ask_tracked(Call& call, TrackedNote note, AskOptions options) {
  std::optional<Error> failed;
  try {
    auto answer = co_await answer_of(call, note, options);
    co_return answer;
  } catch (const Error& error) {
    failed = error;
  }
  // Report it as an error of the command, not of the part that failed.
  if (failed->op().empty()) failed->set_op("Host:run");
  throw Error(*failed);
}

Awaitable<void> forget_tracked(Call& call, TrackedNote note) {
  auto connection = connection_of(call, note);
  std::string name = note.name;
  RunOptions how = as_owner(note);
  std::shared_ptr<EarlyChannel> none;
  co_await forget(call, std::move(connection), std::move(name), std::move(how), std::move(none));
}

}  // namespace opshost::ssh
