#include "bindings/docker/exec/exec.hpp"

#include <utility>

#include "bindings/common/last_output.hpp"
#include "bindings/common/refusal_to_start.hpp"
#include "bindings/common/stdout_file.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/exec/ending.hpp"
#include "bindings/docker/exec/late_output.hpp"
#include "bindings/docker/exec/outputs.hpp"
#include "bindings/docker/exec/request.hpp"
#include "bindings/docker/exec/tracked.hpp"
#include "bindings/docker/short_id.hpp"
#include "bindings/net/failure.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::docker {

namespace {

using namespace std::chrono_literals;

/// Limit for the wait between the last byte of output and the exit code.
constexpr Duration kExitCodeTakes = 10s;
constexpr std::int64_t kKilled = 137;
constexpr Duration kFirstPause = 2ms;
constexpr Duration kLongestPause = 100ms;
/// Ctrl-D, which a terminal takes for the end of input. The first one ends an unfinished line, the second one the
/// input.
constexpr std::string_view kEndOfInput = "\x04\x04";

bool has_nul(std::string_view text) { return text.contains('\0'); }

/// The error code for the engine's reason why it did not start a program.
const char* code_of_refusal(std::string_view reason) {
  const auto says = [reason](std::string_view words) { return reason.contains(words); };
  if (says("executable file not found") || says("no such file or directory")) return "docker.not_found";
  if (says("cannot exec in a stopped") || says("cannot exec a container that has stopped")) return "docker.not_running";
  return "docker.invalid";
}

Awaitable<void> send_input(std::shared_ptr<net::HttpConnection> connection, std::string input, bool ends) {
  try {
    co_await net::write_all(connection->stream(), asio::buffer(input));
    if (ends) connection->stream().end_writing();
  } catch (const net::Failure&) {
    // Ignored: a program may end without reading all of its stdin.
  }
}

class Run {
 public:
  Run(Call& call, std::shared_ptr<Container> container, const Command& command, const RunOptions& options,
      bool has_marks)
      : call_(call),
        container_(std::move(container)),
        command_(command),
        options_(options),
        outputs_(call, options, has_marks ? std::optional(mark_) : std::nullopt) {}

  /// nullopt: the shell that writes the marks has not started the program.
  Awaitable<std::optional<CommandResult>> run() {
    co_await create();
    // Written before the program starts, so that a resume can ask the engine about it.
    const auto& file = options_.opened_file;
    Value note =
        file ? Value(std::string(place::kStdoutFileIsUntracked)) : tracked_note(*container_, id_, options_.accept);
    const std::string key(file ? kUntrackedNote : kTrackedNote);
    co_await call_.note_durably(key, std::move(note));
    began_ = Clock::now();
    std::exception_ptr failure;
    try {
      co_await converse();
      const auto status = co_await wait_for_exit();
      if (const auto& marks = outputs_.marks(); marks && marks->was_refused(*status.exit_code)) {
        if (marks->lacks_shell()) container_->set_lacks_shell();
        co_return std::nullopt;
      }
      outputs_.end();
      co_await hand_out();
      co_return result_of(status);
    } catch (const std::exception&) {
      failure = std::current_exception();
    }
    if (connection_) connection_->close();
    if (started_ && (call_.stop().stopped() || (file && file->has_failed()))) co_await end_and_throw(failure);
    std::rethrow_exception(failure);
  }

 private:
  [[nodiscard]] const std::string& engine() const { return container_->engine()->name(); }
  [[nodiscard]] bool has_input() const { return !net::reveal(options_.input).empty(); }

  Awaitable<void> create() {
    ExecRequest request{.argv = command_.argv,
                        .env = options_.env,
                        .cwd = options_.cwd,
                        .user = options_.as_user,
                        .input = has_input() || outputs_.marks().has_value(),
                        .tty = options_.pty};
    if (outputs_.marks()) {
      const auto input_size = options_.pty ? std::nullopt : std::optional(net::reveal(options_.input).size());
      auto marked = place::between_marks(command_.argv, mark_, input_size);
      request.argv = std::move(marked.argv);
      for (auto& [name, value] : marked.env) request.env[name] = std::move(value);
    }
    request.env[kMark] = mark_;
    id_ = co_await create_exec(call_, *container_, std::move(request));
  }

  Awaitable<void> converse() {
    started_ = true;
    connection_ = co_await start_exec(call_, *container_->engine(), id_, options_.pty);
    const auto reaction = net::close_on_stop(call_, connection_->stream());
    std::optional<LateOutput> late;
    if (!outputs_.marks()) late.emplace(call_, container_->engine(), id_, began_);
    bool must_send = has_input();
    for (bool more = true; more;) {
      // Unread input would reset the connection, and a refusal could get lost.
      if ((late || outputs_.marks()->has_begun()) && std::exchange(must_send, false)) begin_input();
      call_.saw(shown(command_) + " was still running in container " + container_->name());
      if (connection_->unread().empty()) more = co_await receive();
      if (late) late->count(connection_->unread().size());
      feed(connection_->unread());
      connection_->consume(connection_->unread().size());
      co_await hand_out();
    }
    may_be_cut_ = late ? late->may_be_cut() : !outputs_.is_complete();
    connection_->close();
    if (outputs_.is_complete() || outputs_.is_at_boundary()) co_return;
    throw Error("docker.connection_lost",
                shown(command_) + ": the connection was lost in the middle of its output (exec " + short_id(id_) + ")")
        .on(engine())
        .maybe_applied();
  }

  void begin_input() {
    std::string input = net::reveal(options_.input);
    if (options_.pty) input += kEndOfInput;
    // With a terminal the engine treats the end of our input as the end of the whole connection, and so do the marks.
    begin_later(call_.executor(), send_input(connection_, std::move(input), !options_.pty && !outputs_.marks()));
  }

  Awaitable<void> hand_out() {
    co_await outputs_.hand_out_lines(call_);
    if (options_.opened_file && options_.opened_file->is_full()) co_await options_.opened_file->write(call_);
    if (call_.stop().stopped()) throw Error("cancelled", "stopped while it ran").maybe_applied();
  }

  void feed(std::string_view bytes) {
    try {
      outputs_.feed(bytes);
    } catch (const Error& error) {
      throw Error(error).on(engine()).maybe_applied();
    }
  }

  /// An engine that closes a Unix socket while our input is unread resets the connection, after it has sent everything.
  /// Over TCP such a reset may discard output, so it stays an error there.
  [[nodiscard]] bool ended_with_input_unread(const net::Failure& failure) const {
    const Connection& engine = *container_->engine();
    return has_input() && failure.obstacle() == net::Obstacle::cut && !engine.endpoint().path.empty() &&
           !engine.via_name();
  }

  Awaitable<bool> receive() {
    std::optional<Error> failed;
    try {
      const bool more = co_await connection_->more();
      co_return more;
    } catch (const net::Failure& failure) {
      // The state of the program is checked next.
      if (outputs_.is_complete() || ended_with_input_unread(failure)) co_return false;
      failed = docker_error(failure, engine());
    } catch (const Error& error) {
      failed = docker_error(error, engine());
    }
    failed->set_maybe_applied(true);
    throw *failed;
  }

  /// If the program still runs, the stream was cut: the engine or the connection is gone.
  Awaitable<ExecStatus> wait_for_exit() {
    const auto give_up = Clock::now() + kExitCodeTakes;
    Duration pause = kFirstPause;
    std::optional<ExecStatus> status;
    for (;;) {
      status = co_await ask_status();
      if (!status || !status->running || Clock::now() > give_up) break;
      co_await pause_for(call_, pause);
      pause = std::min(pause * 2, kLongestPause);
    }
    if (!status || status->running || !status->exit_code) throw lost(status);
    co_return *status;
  }

  CommandResult result_of(const ExecStatus& status) {
    CommandResult result;
    result.exit_code = status.exit_code.value();
    result.exec_id = id_;
    result.duration = Clock::now() - began_;
    result.output_dropped = outputs_.output().tail.dropped();
    result.errors_dropped = outputs_.errors().tail.dropped();
    result.output = outputs_.output().tail.take();
    result.errors = outputs_.errors().tail.take();
    const std::string& beginning = outputs_.output().beginning;
    if (!status.pid && place::looks_like_refusal_to_start(result.exit_code, beginning)) throw cannot_start(beginning);
    // A program that is killed with its container leaves no mark, but its exit code is true.
    if (may_be_cut_ && result.exit_code == kKilled) throw_unless_accepted(result);
    if (may_be_cut_) throw cut();
    if (!outputs_.is_complete() && may_hide_exit_code(status)) throw lost(status);
    throw_unless_accepted(result);
    return result;
  }

  /// The program was started, so if the engine cannot be asked, the result is maybe_applied.
  Awaitable<std::optional<ExecStatus>> ask_status() {
    std::optional<Error> failed;
    try {
      auto status = co_await find_exec(call_, container_->engine(), id_);
      co_return status;
    } catch (const Error& error) {
      failed = error;
    }
    throw Error("docker.connection_lost", shown(command_) +
                                              ": the engine ended the connection, and does not report "
                                              "the program's result (exec " +
                                              short_id(id_) + "): " + failed->message())
        .on(engine())
        .maybe_applied()
        .because(*failed);
  }

  Error lost(const std::optional<ExecStatus>& status) {
    std::string what = shown(command_) + ": the engine ended the connection, and ";
    if (!status) {
      what += "has no record of the exec: the container ended, or the engine was restarted";
    } else {
      what += status->running ? "the program still runs" : "does not report its exit code";
    }
    return Error("docker.connection_lost", what + " (exec " + short_id(id_) + ")").on(engine()).maybe_applied();
  }

  [[nodiscard]] Error cut() const {
    const std::string what =
        outputs_.marks() ? "the connection was lost or the container was stopped before the end of its output"
                         : "the end of its output may be missing: the engine drops what is unread 2 s after the exit, "
                           "and the container has no /bin/sh to prevent that. Use a faster link, or read_file";
    return Error("docker.connection_lost",
                 shown(command_) + " in container " + container_->name() + " (exec " + short_id(id_) + "): " + what)
        .on(engine())
        .maybe_applied();
  }

  void throw_unless_accepted(const CommandResult& result) {
    if (accepts_all(options_.accept) || accepts(options_.accept, result.exit_code)) return;
    std::string message = shown(command_) + " ended with exit code " + std::to_string(result.exit_code);
    const auto* codes = std::get_if<ExitCodeList>(&options_.accept);
    if (codes != nullptr && *codes != ExitCodeList{0}) {
      message += " (accepted: " + default_text(options_.accept) + ")";
    }
    throw Error("docker.exit", message + " in container " + container_->name() + place::last_output(command_, result))
        .on(engine())
        .with(value_of(result));
  }

  /// The engine reports it in the program's output.
  [[nodiscard]] Error cannot_start(const std::string& words) const {
    const std::string& program = command_.argv.front();
    const std::string code = code_of_refusal(words);
    const std::string what = code == "docker.not_found" ? "there is no program " : "cannot start ";
    const EngineRefusal detail{.status = 0, .message = words, .request = "exec"};
    // Podman tells no pid of a program that has ended. If we named no user, the program may have run `docker exec`.
    const bool may_have_run = words.starts_with("unable to find ") && !options_.as_user;
    return Error(code, what + describe(Value(program)) + " in container " + container_->name() + ": " +
                           one_line(trimmed(words), 500))
        .on(engine())
        .maybe_applied(may_have_run)
        .with(value_of(detail));
  }

  Awaitable<void> end_and_throw(std::exception_ptr failure) {
    const auto ending = co_await end_exec(call_, container_, mark_, id_, options_.grace);
    if (!call_.stop().stopped()) std::rethrow_exception(failure);
    StoppedCommand stopped;
    stopped.exec_id = id_;
    stopped.ended = ending.ended;
    stopped.kill_failed = ending.problem;
    stopped.is_output_cut = outputs_.output().tail.dropped() + outputs_.errors().tail.dropped() > 0;
    stopped.output = outputs_.output().tail.take();
    stopped.errors = outputs_.errors().tail.take();
    stopped.duration = Clock::now() - began_;
    const bool timed_out = call_.stop().reason() == StopReason::timeout;
    if (!timed_out && stopped.output.empty() && stopped.errors.empty()) std::rethrow_exception(failure);
    std::string message = shown(command_) + " in container " + container_->name() + " had not ended after " +
                          (timed_out ? format_duration(options_.timeout) : humanize_duration(stopped.duration));
    message += !stopped.ended     ? "; it could not be killed and may still run"
               : ending.signalled ? " and was killed"
                                  : "; it exited just before it could be killed";
    if (stopped.kill_failed) message += " (" + *stopped.kill_failed + ")";
    throw Error(timed_out ? "docker.timeout" : "cancelled", message + place::last_output(command_, stopped))
        .on(engine())
        .maybe_applied()
        .with(detail_of_stopped(value_of(stopped), stopped.ended && ending.signalled));
  }

  Call& call_;
  std::shared_ptr<Container> container_;
  const Command& command_;
  const RunOptions& options_;
  const std::string mark_ = place::new_mark();
  Outputs outputs_;
  std::string id_;
  std::shared_ptr<net::HttpConnection> connection_;
  TimePoint began_{};
  bool started_ = false;
  bool may_be_cut_ = false;
};

}  // namespace

void check_command(const Command& command, const RunOptions& options) {
  const auto refuse = [](const std::string& what) { throw Error("usage.argument", what); };
  if (command.argv.empty() || command.argv.front().empty()) {
    refuse("the command is empty: give a program, as in {\"uname\", \"-a\"}");
  }
  for (std::size_t i = 0; i < command.argv.size(); ++i) {
    if (has_nul(command.argv[i])) {
      refuse("word " + std::to_string(i + 1) + " of the command has a NUL byte, which cannot be passed to a program");
    }
    if (!is_utf8(command.argv[i])) {
      refuse("word " + std::to_string(i + 1) + " of the command is not UTF-8, and Docker would change it; use stdin");
    }
  }
  if (options.cwd && !is_utf8(*options.cwd)) refuse("cwd is not UTF-8, and Docker would change it");
  for (const auto& [name, value] : options.env) {
    if (name.empty() || name.contains('=') || has_nul(name)) {
      refuse("env: " + describe(Value(name)) + " is not a valid variable name");
    }
    if (has_nul(net::reveal(value))) refuse("env." + name + " has a NUL byte, which cannot be passed to a program");
    if (!is_utf8(net::reveal(value))) refuse("env." + name + " is not UTF-8, and Docker would change it; use stdin");
  }
  place::check_stdout_file(options.stdout_file, options.accept, options.pty);
}

Awaitable<CommandResult> Container::run(Call& call, Command command, RunOptions options) {
  check_command(command, options);
  if (options.stdout_file) options.opened_file = co_await place::StdoutFile::open(call, *options.stdout_file);
  std::optional<CommandResult> result;
  // Where the shell refuses, the engine starts the program or reports why it cannot.
  for (bool has_marks = !lacks_shell_; !result; has_marks = false) {
    Run run(call, shared_from_this(), command, options, has_marks);
    result = co_await run.run();
  }
  if (options.opened_file) co_await options.opened_file->put_in_place(call, false);
  co_return std::move(*result);
}

}  // namespace opshost::docker
