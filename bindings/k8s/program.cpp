#include "bindings/k8s/program.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "bindings/common/end_mark.hpp"
#include "bindings/common/last_output.hpp"
#include "bindings/common/refusal_to_start.hpp"
#include "bindings/common/stdout_file.hpp"
#include "bindings/k8s/exec_channels.hpp"
#include "bindings/k8s/refusal.hpp"
#include "bindings/net/http/message.hpp"
#include "bindings/net/named_error.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/last_line.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::k8s {

namespace {

using namespace std::chrono_literals;

constexpr Duration kBetweenSigns = 30s;

struct EndCause {
  std::string reason{};
  std::string message{};
};
OPSHOST_RECORD(EndCause, "Of the last message", (reason, ""), (message, ""))
struct EndDetails {
  std::vector<EndCause> causes{};
};
OPSHOST_RECORD(EndDetails, "Of the last message", (causes, ""))
struct EndStatus {
  std::string status{};
  std::string reason{};
  std::string message{};
  EndDetails details{};
};
OPSHOST_RECORD(EndStatus, "How a program ended", (status, ""), (reason, ""), (message, ""), (details, ""))

/// nullopt: the message has none.
std::optional<std::int64_t> exit_code_of(const EndStatus& said) {
  if (said.status == "Success") return 0;
  for (const auto& cause : said.details.causes) {
    std::int64_t code = 0;
    const char* const end = cause.message.data() + cause.message.size();
    if (cause.reason == "ExitCode" && std::from_chars(cause.message.data(), end, code).ptr == end) return code;
  }
  return std::nullopt;
}

/// What nodes and container engines say of a program that did not begin. After every other failure it may run or have
/// run: containerd also tells so what went wrong while it waited for the end.
bool never_began(std::string_view words) {
  constexpr std::array<std::string_view, 8> kSigns{
      "OCI runtime exec failed", "executable file not found", "Exec setup failed",        "failed to create exec",
      "container not running",   "container is in",           "failed to find container", "container not found"};
  return std::any_of(kSigns.begin(), kSigns.end(), [words](std::string_view sign) { return words.contains(sign); });
}

/// The protocol v4 cannot end the stdin of a program, so `head` does. A second `head` reads what the program has
/// left: containerd does not tell of the end while input is unread.
std::vector<std::string> with_input_of(std::size_t size, std::vector<std::string> argv) {
  const auto head = "head -c " + std::to_string(size);
  std::vector<std::string> all = {"sh", "-c", head + " | { \"$@\"; code=$?; " + head + " >/dev/null; exit $code; }",
                                  "sh"};
  all.insert(all.end(), std::make_move_iterator(argv.begin()), std::make_move_iterator(argv.end()));
  return all;
}

std::string target_of(const Object& pod, const Command& command, const ProgramOptions& options,
                      const std::optional<std::string>& mark) {
  const auto size = net::reveal(options.input).size();
  std::string target = pod.path() + "/exec?stdout=true&stderr=true";
  if (options.container) target += "&container=" + net::percent_encoded(*options.container);
  if (size > 0) target += "&stdin=true";
  auto argv = size > 0 ? with_input_of(size, command.argv) : command.argv;
  if (mark) {
    const auto marked = place::between_marks(argv, *mark);
    argv = {"env"};
    for (const auto& [name, value] : marked.env) argv.push_back(std::string(name).append("=").append(value));
    argv.insert(argv.end(), marked.argv.begin(), marked.argv.end());
  }
  for (const auto& word : argv) target += "&command=" + net::percent_encoded(word);
  return target;
}

/// One output of the program.
class Output {
 public:
  Output(const char* name, const ProgramOptions& options, place::StdoutFile* file)
      : name_(name), file_(file), tail_(static_cast<std::size_t>(options.max_output.bytes)) {}

  void feed(std::string_view bytes, bool has_reader) {
    constexpr std::size_t kBeginning = 1000;
    beginning_.append(bytes.substr(0, kBeginning - beginning_.size()));
    if (file_ != nullptr) {
      file_->feed(bytes);
    } else {
      tail_.feed(bytes);
    }
    if (has_reader) lines_.feed(bytes);
  }
  void finish() { lines_.finish(); }
  Awaitable<void> hand_out(Call& call, const Callback<std::string, std::string>& on_line) {
    while (!call.stop().stopped()) {
      auto line = lines_.next();
      if (!line) break;
      co_await on_line(call, std::move(*line), name_);
    }
  }
  TailBuffer& tail() { return tail_; }
  /// Where a node reports a program that it cannot start.
  [[nodiscard]] const std::string& beginning() const { return beginning_; }

 private:
  std::string name_;
  place::StdoutFile* file_;
  std::string beginning_;
  TailBuffer tail_;
  LineSplitter lines_;
};

class Run {
 public:
  Run(Call& call, std::shared_ptr<Object> pod, const Command& command, const ProgramOptions& options,
      place::StdoutFile* file, bool has_marks)
      : call_(call),
        pod_(std::move(pod)),
        command_(command),
        options_(options),
        file_(file),
        output_("stdout", options, file),
        errors_("stderr", options, nullptr),
        last_line_(call, options.shows_last_line) {
    if (has_marks) marks_.emplace(mark_.emplace(place::new_mark()), false);
  }

  /// nullopt: the shell that writes the marks has not started the program.
  Awaitable<std::optional<ProgramResult>> run() {
    const auto socket = co_await open();
    const auto began = Clock::now();
    const auto reaction = net::close_on_stop(call_, socket->stream());
    // Input without a byte.
    socket->keep_alive(kBetweenSigns, std::string(1, static_cast<char>(Channel::input)));
    send_input(*socket, net::reveal(options_.input));
    std::string status;
    try {
      status = co_await converse(*socket);
      socket->close();
      if (was_refused(status)) co_return std::nullopt;
      co_await finish();
    } catch (const Error&) {
      if (!call_.stop().stopped()) throw;
      throw stopped_error(Clock::now() - began);
    }
    ProgramResult result;
    result.duration = Clock::now() - began;
    result.output_dropped = output_.tail().dropped();
    result.errors_dropped = errors_.tail().dropped();
    result.output = output_.tail().take();
    result.errors = errors_.tail().take();
    judge(status, result);
    co_return result;
  }

 private:
  [[nodiscard]] const std::string& cluster() const { return pod_->connection()->cluster(); }

  /// A node refuses a container that does not run with a server error, which by itself leaves a change in doubt.
  Awaitable<std::shared_ptr<net::WebSocket>> open() {
    Request request{.target = target_of(*pod_, command_, options_, mark_), .changes = true, .lasts = true};
    try {
      auto socket = co_await pod_->connection()->open_socket(call_, std::move(request), kExecProtocols);
      co_return socket;
    } catch (const Error& error) {
      const auto words = servers_words(error);
      if (error.code() != "k8s.server" || !never_began(words)) throw;
      throw cannot_start(words).because(error);
    }
  }

  /// Returns the last message, which tells how the program ended.
  Awaitable<std::string> converse(net::WebSocket& socket) {
    for (;;) {
      call_.saw(shown(command_) + " was still running");
      const auto message = co_await receive(socket);
      if (!message) throw lost("the connection was lost");
      if (message->empty()) continue;
      const auto channel = static_cast<Channel>(message->front());
      const auto text = std::string_view(*message).substr(1);
      if (channel == Channel::status && !text.empty()) co_return std::string(text);
      if (channel != Channel::output && channel != Channel::errors) continue;
      const bool is_stderr = channel == Channel::errors;
      keep(is_stderr, marks_ ? std::string_view(marks_->feed(is_stderr, text)) : text);
      co_await hand_out();
    }
  }

  void keep(bool is_stderr, std::string_view text) {
    (is_stderr ? errors_ : output_).feed(text, static_cast<bool>(options_.on_line));
    if (is_stderr || file_ == nullptr) last_line_.feed(text, is_stderr);
  }

  Awaitable<void> hand_out() {
    if (file_ != nullptr && file_->is_full()) co_await file_->write(call_);
    if (options_.on_line) {
      co_await output_.hand_out(call_, options_.on_line);
      co_await errors_.hand_out(call_, options_.on_line);
    }
    if (call_.stop().stopped()) throw Error("cancelled", "stopped while it ran").maybe_applied();
  }

  Awaitable<void> finish() {
    for (const bool is_stderr : {false, true}) {
      if (marks_) keep(is_stderr, marks_->finish(is_stderr));
      (is_stderr ? errors_ : output_).finish();
    }
    co_await hand_out();
  }

  [[nodiscard]] bool was_refused(const std::string& status) const {
    if (!marks_ || marks_->has_begun()) return false;
    const auto said = read_end(status);
    const auto code = exit_code_of(said);
    return code ? marks_->was_refused(*code) : never_began(said.message);
  }

  Awaitable<std::optional<std::string>> receive(net::WebSocket& socket) {
    std::optional<Error> failed;
    try {
      auto message = co_await socket.receive();
      co_return message;
    } catch (const Error& error) {
      failed = net::named_error("k8s", error, cluster());
    }
    throw lost(failed->message());
  }

  Error stopped_error(Duration took) {
    place::StoppedCommand stopped;
    stopped.is_output_cut = output_.tail().dropped() + errors_.tail().dropped() > 0;
    stopped.output = output_.tail().take();
    stopped.errors = errors_.tail().take();
    stopped.duration = took;
    stopped.kill_failed = "Kubernetes cannot kill it";
    const bool timed_out = call_.stop().reason() == StopReason::timeout;
    const std::string after = timed_out ? format_duration(options_.timeout) : humanize_duration(took);
    return Error(timed_out ? "k8s.timeout" : "cancelled", shown(command_) + " had not ended after " + after +
                                                              " and may still run" +
                                                              place::last_output(command_, stopped))
        .on(cluster())
        .maybe_applied()
        .with(value_of(stopped));
  }

  [[nodiscard]] Error lost(const std::string& why) const {
    return Error("k8s.connection_lost",
                 shown(command_) + ": " + why + " before its exit code was known; it may still run")
        .on(cluster())
        .maybe_applied();
  }

  [[nodiscard]] Error cannot_start(std::string_view words) const {
    return Error("k8s.cannot_start", shown(command_) + ": " + one_line(trimmed(words), 500)).on(cluster());
  }

  [[nodiscard]] EndStatus read_end(const std::string& status) const {
    try {
      return json::read<EndStatus>(status);
    } catch (const Error&) {
      throw lost("the node said " + describe(Value(status)));
    }
  }

  void judge(const std::string& status, ProgramResult& result) const {
    const auto said = read_end(status);
    const auto code = exit_code_of(said);
    if (!code && never_began(said.message)) throw cannot_start(said.message);
    if (!code) throw lost("the node failed (" + one_line(said.message, 500) + ")");
    const std::string& beginning = output_.beginning();
    if (result.errors.empty() && place::looks_like_refusal_to_start(*code, beginning)) {
      // Our program may have run `docker exec` and passed on that refusal. A node tells no pid that would show it, so
      // the change is in doubt unless the refusal names our program.
      const bool names_program = beginning.contains('"' + command_.argv.front() + '"');
      throw cannot_start(beginning).maybe_applied(!names_program);
    }
    result.exit_code = *code;
    const bool is_accepted = accepts(options_.accept, *code);
    if (is_accepted && (!marks_ || marks_->is_complete())) return;
    if (is_accepted) throw lost("its output was cut");
    throw Error("k8s.exit", shown(command_) + " ended with exit code " + std::to_string(*code) +
                                place::last_output(command_, result))
        .on(cluster())
        .with(value_of(result));
  }

  Call& call_;
  std::shared_ptr<Object> pod_;
  const Command& command_;
  const ProgramOptions& options_;
  place::StdoutFile* file_;
  Output output_;
  Output errors_;
  LastLine last_line_;
  std::optional<std::string> mark_;
  std::optional<place::MarkedOutput> marks_;
};

}  // namespace

void check_program(const Command&, const ProgramOptions& options) {
  place::check_stdout_file(options.stdout_file, options.accept, false);
}

Awaitable<ProgramResult> run_program(Call& call, std::shared_ptr<Object> pod, Command command, ProgramOptions options) {
  check_program(command, options);
  std::shared_ptr<place::StdoutFile> file;
  if (options.stdout_file) file = co_await place::StdoutFile::open(call, *options.stdout_file);
  std::optional<ProgramResult> result;
  // Other runtimes send the status only after all output.
  for (bool has_marks = pod->runs_on_docker(); !result; has_marks = false) {
    Run run(call, pod, command, options, file.get(), has_marks);
    result = co_await run.run();
  }
  if (file) co_await file->put_in_place(call, false);
  co_return std::move(*result);
}

}  // namespace opshost::k8s
