#include "bindings/docker/container/logs.hpp"

#include <array>
#include <deque>

#include "bindings/docker/container/log_lines.hpp"
#include "bindings/docker/exec/multiplex.hpp"
#include "bindings/docker/parsed.hpp"
#include "bindings/docker/past_time.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

struct TerminalConfig {
  bool tty = false;
};
OPSHOST_RECORD(TerminalConfig, "Config of an inspected container", (tty, ""))
struct LoggedState {
  bool running = false;
  bool restarting = false;
  std::string started_at{};
};
OPSHOST_RECORD(LoggedState, "State of an inspected container", (running, ""), (restarting, ""), (started_at, ""))
struct WithTerminal {
  TerminalConfig config{};
  LoggedState state{};
};
OPSHOST_RECORD(WithTerminal, "An inspected container", (config, ""), (state, ""))

constexpr int kUntilSince = 1035;

/// A run of a container whose log is followed to its end.
struct FollowedRun {
  std::string path;
  std::string started_at;
};

/// An engine that shuts down ends a followed log in the same way as the container's exit does.
Awaitable<void> check_exited(Call& call, Connection& engine, const FollowedRun& run) {
  // The state may change a moment after the end of the log.
  for (int looks = 0; looks < 20; ++looks) {
    std::string text;
    try {
      text = co_await engine.get(call, run.path + "/json");
    } catch (const Error& error) {
      if (error.code() == "docker.not_found") co_return;
      throw;
    }
    const auto state = parsed(engine.name(), [&] { return json::read<WithTerminal>(text).state; });
    if (!state.running || state.restarting || state.started_at != run.started_at) co_return;
    co_await pause_for(call, std::chrono::milliseconds(100));
  }
  throw Error("docker.connection_lost", "the engine ended the log, but the container still runs")
      .on(engine.name())
      .retryable();
}

class LogReader {
 public:
  LogReader(std::shared_ptr<Connection> engine, Answer answer, bool terminal, bool timestamps,
            std::optional<FollowedRun> followed)
      : engine_(std::move(engine)),
        answer_(std::move(answer)),
        demultiplexer_(terminal),
        lines_{LogLines(timestamps, terminal), LogLines(timestamps, terminal)},
        terminal_(terminal),
        followed_(std::move(followed)) {}

  Awaitable<std::optional<LogLine>> next(Call& call) {
    while (ready_.empty() && !ended_) {
      call.saw("connected, and no line came");
      const auto piece = co_await engine_->read(call, *answer_);
      if (piece.empty()) end();
      feed(piece);
    }
    if (ready_.empty() && complaint_) throw Error(*complaint_);
    if (ready_.empty() && demultiplexer_.at_boundary()) {
      if (followed_) co_await check_exited(call, *engine_, *followed_);
      co_return std::nullopt;
    }
    if (ready_.empty()) {
      throw Error("docker.connection_lost", "the connection was lost in the middle of a line")
          .on(engine_->name())
          .retryable();
    }
    auto line = std::move(ready_.front());
    ready_.pop_front();
    co_return line;
  }

 private:
  /// Returns the lines before an error message of the engine first.
  void feed(std::string_view piece) {
    try {
      demultiplexer_.feed(piece, [this](Output output, std::string_view bytes) {
        lines_of(output).feed(bytes, demultiplexer_.begins());
        take_lines(output);
      });
    } catch (const Error& error) {
      complaint_ = Error(error).on(engine_->name());
      ended_ = true;
    }
  }

  /// An unfinished line counts only if the engine ended the stream.
  void end() {
    ended_ = true;
    if (!demultiplexer_.at_boundary()) return;
    for (const auto output : {Output::standard, Output::errors}) {
      lines_of(output).finish();
      take_lines(output);
    }
  }
  LogLines& lines_of(Output output) { return lines_[output == Output::errors ? 1 : 0]; }
  void take_lines(Output output) {
    while (auto line = lines_of(output).next()) {
      if (terminal_ && line->text.ends_with('\r')) line->text.pop_back();
      ready_.push_back({.text = std::move(line->text),
                        .output = output == Output::standard ? "stdout" : "stderr",
                        .time = std::move(line->time)});
    }
  }

  std::shared_ptr<Connection> engine_;
  Answer answer_;
  Demultiplexer demultiplexer_;
  std::array<LogLines, 2> lines_;
  std::deque<LogLine> ready_;  ///< lines of one piece, in order
  bool terminal_;
  std::optional<FollowedRun> followed_;
  bool ended_ = false;
  std::optional<Error> complaint_;
};

}  // namespace

Awaitable<Stream<LogLine>> Container::logs(Call& call, LogOptions options) {
  if (!options.with_stdout && !options.with_stderr) {
    throw Error("usage.argument", "logs: stdout and stderr are both false, so there is nothing to read");
  }
  if (options.before) co_await engine_->needs_version(call, kUntilSince, "before");
  const auto inspected = co_await inspect_text(call);
  const auto engine = engine_;
  const auto seen = parsed(engine->name(), [&] { return json::read<WithTerminal>(inspected); });
  std::optional<FollowedRun> followed;
  if (options.follow && !options.before) followed = {.path = path(), .started_at = seen.state.started_at};
  net::HttpRequest request{.target = path() + "/logs", .lasts = true};
  const auto flag = [](bool yes) { return yes ? "1" : "0"; };
  request.target += std::string("?stdout=") + flag(options.with_stdout) + "&stderr=" + flag(options.with_stderr) +
                    "&follow=" + flag(options.follow) + "&timestamps=" + flag(options.timestamps);
  if (options.since) request.target += "&since=" + time_parameter(past_time("since", *options.since));
  if (options.before) request.target += "&until=" + time_parameter(past_time("before", *options.before));
  if (options.tail) request.target += "&tail=" + std::to_string(*options.tail);
  auto answer = co_await engine->send(call, std::move(request));
  auto reader =
      std::make_shared<LogReader>(engine, std::move(answer), seen.config.tty, options.timestamps, std::move(followed));
  co_return Stream<LogLine>([reader](Call& step) { return reader->next(step); }, options.follow && !options.timeout);
}

}  // namespace opshost::docker
