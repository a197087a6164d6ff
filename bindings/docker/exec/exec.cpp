#include "bindings/docker/exec/exec.hpp"

#include <array>
#include <deque>
#include <random>
#include <utility>

#include "bindings/common/last_output.hpp"
#include "bindings/common/refusal_to_start.hpp"
#include "bindings/common/stdout_file.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/exec/ending.hpp"
#include "bindings/docker/exec/multiplex.hpp"
#include "bindings/docker/exec/request.hpp"
#include "bindings/docker/exec/tracked.hpp"
#include "bindings/docker/short_id.hpp"
#include "bindings/net/failure.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/fiber/last_line.hpp"

namespace opshost::docker {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kBeginning = 1000;
/// Limit for the wait between the last byte of output and the exit code.
constexpr Duration kExitCodeTakes = 10s;
constexpr Duration kFirstPause = 2ms;
constexpr Duration kLongestPause = 100ms;
/// Ctrl-D, which a terminal takes for the end of input. The first one ends an unfinished line, the second one the
/// input.
constexpr std::string_view kEndOfInput = "\x04\x04";

bool has_nul(std::string_view text) { return text.contains('\0'); }

std::string new_mark() {
  std::random_device random;
  std::string mark;
  for (int i = 0; i < 4; ++i) {
    std::array<char, 9> digits{};
    std::snprintf(digits.data(), digits.size(), "%08x", random());
    mark += digits.data();
  }
  return mark;
}

/// The error code for the engine's reason why it did not start a program.
const char* code_of_refusal(std::string_view reason) {
  const auto says = [reason](std::string_view words) { return reason.contains(words); };
  if (says("executable file not found") || says("no such file or directory")) return "docker.not_found";
  if (says("cannot exec in a stopped") || says("cannot exec a container that has stopped")) return "docker.not_running";
  return "docker.invalid";
}

/// Collects the output of a run.
class Outputs {
 public:
  Outputs(const Call& call, const RunOptions& options)
      : on_line_(options.on_line),
        file_(options.opened_file.get()),
        demultiplexer_(options.pty),
        outputs_{Kept(options), Kept(options)},
        last_line_(call, options.shows_last_line) {}

  void feed(std::string_view bytes) {
    demultiplexer_.feed(bytes, [this](Output output, std::string_view piece) {
      Kept& kept = output == Output::standard ? this->output() : errors();
      if (file_ != nullptr && output == Output::standard) {
        file_->feed(piece);
      } else {
        kept.tail.feed(piece);
        last_line_.feed(piece, output == Output::errors);
      }
      kept.beginning.append(piece.substr(0, kBeginning - std::min(kBeginning, kept.beginning.size())));
      if (!on_line_) return;
      kept.lines.feed(piece);
      take_lines(output);
    });
  }
  /// False: the stream ended in the middle of a piece.
  [[nodiscard]] bool is_whole() const { return demultiplexer_.at_boundary(); }
  void end() {
    for (const auto output : {Output::standard, Output::errors}) {
      (output == Output::standard ? this->output() : errors()).lines.finish();
      take_lines(output);
    }
  }
  Awaitable<void> hand_out_lines(Call& call) {
    while (!ready_.empty() && !call.stop().stopped()) {
      auto [output, text] = std::move(ready_.front());
      ready_.pop_front();
      co_await on_line_(call, std::move(text), output == Output::standard ? "stdout" : "stderr");
    }
  }
  struct Kept {
    explicit Kept(const RunOptions& options) : tail(static_cast<std::size_t>(options.max_output.bytes)) {}
    TailBuffer tail;
    std::string beginning;  ///< start of the output, where the engine reports a missing program
    LineSplitter lines;
  };
  Kept& output() { return outputs_[0]; }
  Kept& errors() { return outputs_[1]; }

 private:
  void take_lines(Output output) {
    LineSplitter& lines = (output == Output::standard ? this->output() : errors()).lines;
    while (auto text = lines.next()) ready_.emplace_back(output, std::move(*text));
  }

  const Callback<std::string, std::string>& on_line_;
  place::StdoutFile* file_;
  Demultiplexer demultiplexer_;
  std::array<Kept, 2> outputs_;
  LastLine last_line_;
  std::deque<std::pair<Output, std::string>> ready_;  ///< lines in the order they arrived
};

/// With a terminal the engine treats the end of our input as the end of the whole connection.
Awaitable<void> send_input(std::shared_ptr<net::HttpConnection> connection, std::string input, bool tty) {
  try {
    co_await net::write_all(connection->stream(), asio::buffer(input));
    if (!tty) connection->stream().end_writing();
  } catch (const net::Failure&) {
    // Ignored: a program may end without reading all of its stdin.
  }
}

class Run {
 public:
  Run(Call& call, std::shared_ptr<Container> container, const Command& command, const RunOptions& options)
      : call_(call), container_(std::move(container)), command_(command), options_(options), outputs_(call, options) {}

  Awaitable<CommandResult> run() {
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
      auto result = co_await result_of_ended();
      co_return result;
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
                        .input = has_input(),
                        .tty = options_.pty};
    request.env[kMark] = mark_;
    id_ = co_await create_exec(call_, *container_, std::move(request));
  }

  Awaitable<void> converse() {
    started_ = true;
    connection_ = co_await start_exec(call_, *container_->engine(), id_, options_.pty);
    const auto reaction = net::close_on_stop(call_, connection_->stream());
    if (has_input()) {
      std::string input = net::reveal(options_.input);
      if (options_.pty) input += kEndOfInput;
      begin_later(call_.executor(), send_input(connection_, std::move(input), options_.pty));
    }
    for (bool more = true; more;) {
      call_.saw(shown(command_) + " was still running in container " + container_->name());
      if (connection_->unread().empty()) more = co_await receive();
      feed(connection_->unread());
      connection_->consume(connection_->unread().size());
      if (!more) outputs_.end();
      co_await outputs_.hand_out_lines(call_);
      if (options_.opened_file && options_.opened_file->is_full()) co_await options_.opened_file->write(call_);
      if (call_.stop().stopped()) throw Error("cancelled", "stopped while it ran").maybe_applied();
    }
    connection_->close();
    if (outputs_.is_whole()) co_return;
    throw Error("docker.connection_lost",
                shown(command_) + ": the connection was lost in the middle of its output (exec " + short_id(id_) + ")")
        .on(engine())
        .maybe_applied();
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
      if (ended_with_input_unread(failure)) co_return false;
      failed = docker_error(failure, engine());
    } catch (const Error& error) {
      failed = docker_error(error, engine());
    }
    failed->set_maybe_applied(true);
    throw *failed;
  }

  /// If the program still runs, the stream was cut: the engine or the connection is gone.
  Awaitable<CommandResult> result_of_ended() {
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
    CommandResult result;
    result.exit_code = *status->exit_code;
    result.exec_id = id_;
    result.duration = Clock::now() - began_;
    result.output_dropped = outputs_.output().tail.dropped();
    result.errors_dropped = outputs_.errors().tail.dropped();
    result.output = outputs_.output().tail.take();
    result.errors = outputs_.errors().tail.take();
    const std::string& beginning = outputs_.output().beginning;
    if (!status->pid && place::looks_like_refusal_to_start(result.exit_code, beginning)) throw cannot_start(beginning);
    throw_unless_accepted(result);
    co_return result;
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
  Outputs outputs_;
  const std::string mark_ = new_mark();
  std::string id_;
  std::shared_ptr<net::HttpConnection> connection_;
  TimePoint began_{};
  bool started_ = false;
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
  Run run(call, shared_from_this(), command, options);
  auto result = co_await run.run();
  if (options.opened_file) co_await options.opened_file->put_in_place(call, false);
  co_return result;
}

}  // namespace opshost::docker
