#include "bindings/k8s/shard.hpp"

#include <cstdlib>

#include "bindings/k8s/exec_channels.hpp"
#include "bindings/net/http/message.hpp"
#include "bindings/net/named_error.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"

namespace opshost::k8s {

namespace {

using journal::Message;

constexpr Duration kBetweenRenewals = journal::kShardLease / 5;
/// Longer than the lease, for which a pod may wait until an earlier shard in it has ended.
constexpr Duration kShardSilence = journal::kShardLease + journal::kShardLease / 2;
constexpr std::size_t kMostOfComplaints = 4096;

Message pair_message(const char* word, const std::string& name, const std::string& value) {
  return {.word = word, .text = name + '\0' + value};
}

class Serving {
 public:
  Serving(Call& call, std::shared_ptr<Object> pod, Shard& shard, const ServeOptions& options)
      : call_(call),
        pod_(std::move(pod)),
        shard_(shard),
        options_(options),
        journal_(std::make_shared<journal::ShardJournal>(
            journal::RunFolder{.id = shard.subject(), .path = shard.assignment().journal})),
        silence_(call.executor()) {}
  ~Serving() {
    if (socket_) socket_->close();
  }
  Serving(const Serving&) = delete;
  Serving& operator=(const Serving&) = delete;

  Awaitable<std::string> run() {
    Request request{
        .target = pod_->path() +
                  "/exec?stdin=true&stdout=true&stderr=true&container=" + net::percent_encoded(options_.container) +
                  "&command=" + net::percent_encoded(shard_.assignment().program) + "&command=shard&command=serve",
        .changes = true,
        .lasts = true};
    socket_ = co_await pod_->connection()->open_socket(call_, std::move(request), kExecProtocols);
    const auto reaction = net::close_on_stop(call_, socket_->stream());
    const auto hello = co_await next();
    check_hello(hello);
    socket_->keep_alive(kBetweenRenewals, static_cast<char>(Channel::input) + Message{.word = "alive"}.encoded());
    co_await assign();
    for (;;) {
      auto message = co_await next();
      if (message.word == "exit") {
        co_await dismiss();
        co_return message.text;
      }
      co_await take(std::move(message));
    }
  }

 private:
  void send(const Message& message) { send_input(*socket_, message.encoded()); }

  void check_hello(const Message& hello) const {
    const std::string own(build_info().version);
    if (hello.word == "hello" && hello.text == own) return;
    throw Error("fleet.image", "the image has opshost " + one_line(hello.text, 40) + ", and this is opshost " + own +
                                   "; built-in scripts could differ");
  }

  Awaitable<void> assign() {
    const auto& assignment = shard_.assignment();
    auto read = [journal = journal_] { return journal->open(); };
    // On the one thread for files, so that all records of an earlier connection are written by now.
    const auto kept = co_await call_.blocking().run_file_work(call_, std::move(read));
    for (const auto& message : kept) send(message);
    for (const auto& [path, content] : assignment.files) send(pair_message("file", path, content));
    for (const auto& name : assignment.variables) {
      if (const char* value = std::getenv(name.c_str())) send(pair_message("variable", name, value));
    }
    for (const auto& [reference, secret] : assignment.secrets) send(pair_message("secret", reference, secret.reveal()));
    co_await options_.on_event(call_, "begun", "");
    send({.word = "begin", .text = json_text(journal::to_exact_form(assignment.work))});
    shard_.has_begun(socket_);
  }

  Awaitable<void> take(Message message) {
    if (message.word == "out" || message.word == "err")
      co_await options_.on_event(call_, std::move(message.word), std::move(message.text));
    else if (message.word == "records")
      co_await keep_records(std::move(message.text));
    else if (message.word == "value")
      co_await keep_value(std::move(message));
  }

  Awaitable<void> keep_value(Message value) {
    auto keep = [journal = journal_, value = std::move(value)] { journal->add_value(value); };
    co_await call_.blocking().run_file_work(call_, std::move(keep));
  }

  Awaitable<void> keep_records(std::string lines) {
    if (!lines.empty()) fault_point("shard.received");
    auto keep = [journal = journal_, lines = std::move(lines)] { return journal->add_records(lines); };
    const auto records = co_await call_.blocking().run_file_work(call_, std::move(keep));
    if (!records.empty()) fault_point("shard.synced");
    // Before the answer: a `stop` because of a failed host reaches this shard before it goes on.
    for (const auto& record : records) {
      if (record.kind == "host") co_await options_.on_event(call_, "host", json_text(record.fields));
    }
    send({.word = "synced"});
  }

  /// Waits for the pod to close the connection, because a node may drop input that is still on its way.
  Awaitable<void> dismiss() {
    send({.word = "bye"});
    try {
      for (;;) (void)co_await next();
    } catch (const Error&) {  // NOLINT(bugprone-empty-catch): the shard has ended, and the Job is deleted later
    }
  }

  Awaitable<Message> next() {
    for (;;) {
      if (auto message = next_read()) co_return std::move(*message);
      const auto piece = co_await receive();
      if (piece.size() < 2) continue;
      const auto text = std::string_view(piece).substr(1);
      const auto channel = static_cast<Channel>(piece.front());
      if (channel == Channel::output) reader_.feed(text);
      if (channel == Channel::errors && complaints_.size() < kMostOfComplaints) complaints_ += text;
      if (channel == Channel::status) throw ended(text);
    }
  }

  std::optional<Message> next_read() {
    auto message = reader_.next();
    has_spoken_ = has_spoken_ || message.has_value();
    return message;
  }

  Awaitable<std::string> receive() {
    const auto is_silent = std::make_shared<bool>(false);
    silence_.expires_after(kShardSilence);
    silence_.async_wait([is_silent, weak = std::weak_ptr(socket_)](const net::ErrorCode& cancelled) {
      const auto socket = weak.lock();
      *is_silent = !cancelled && socket;
      if (*is_silent) socket->close();
    });
    std::string why = "the connection was closed";
    std::optional<std::string> piece;
    try {
      piece = co_await socket_->receive();
    } catch (const Error& error) {
      why = net::named_error("k8s", error, pod_->connection()->cluster()).message();
    }
    silence_.cancel();
    if (piece) co_return std::move(*piece);
    throw Error("fleet.lost", *is_silent ? "it was silent for " + format_duration(kShardSilence) : why).maybe_applied();
  }

  /// `opshost shard serve` has ended before the shard.
  [[nodiscard]] Error ended(std::string_view status) const {
    const auto said = text_field(parse_json(status).value_or(Value()), "message");
    const bool is_own_error = complaints_.starts_with("opshost: ") && !complaints_.contains("[fleet.lost]");
    if (is_own_error)
      return Error(has_spoken_ ? "fleet.pod" : "fleet.image", one_line(complaints_, 500)).maybe_applied();
    return Error("fleet.lost", one_line(said.empty() ? "its program has ended" : said, 300)).maybe_applied();
  }

  Call& call_;
  std::shared_ptr<Object> pod_;
  Shard& shard_;
  const ServeOptions& options_;
  std::shared_ptr<journal::ShardJournal> journal_;
  std::shared_ptr<net::WebSocket> socket_;
  journal::MessageReader reader_;
  asio::steady_timer silence_;
  std::string complaints_;  ///< stderr of `opshost shard serve` itself
  bool has_spoken_ = false;
};

}  // namespace

void Shard::tell(const std::string& word) {
  const auto socket = socket_.lock();
  socket ? send_input(*socket, Message{.word = word}.encoded()) : untold_.push_back(word);
}

void Shard::has_begun(const std::shared_ptr<net::WebSocket>& socket) {
  socket_ = socket;
  for (const auto& word : std::exchange(untold_, {})) tell(word);
}

Awaitable<std::string> serve_shard(Call& call, std::shared_ptr<Object> pod, std::shared_ptr<Shard> shard,
                                   ServeOptions options) {
  Serving serving(call, std::move(pod), *shard, options);
  auto how = co_await serving.run();
  co_return how;
}

}  // namespace opshost::k8s
