#include "bindings/k8s/port_stream.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <utility>

#include "bindings/k8s/object.hpp"
#include "bindings/net/background_call.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::k8s {

namespace {

/// The newer protocol is SPDY inside of a WebSocket.
constexpr const char* kPortProtocol = "v4.channel.k8s.io";
/// The server takes only messages of one frame.
constexpr std::size_t kPieceOfData = 32U << 10U;
constexpr Duration kBetweenMessages = std::chrono::seconds(30);
/// How long the other side may be silent after our last byte. The protocol cannot tell that it was the last.
constexpr Duration kSilenceAfterEnd = std::chrono::seconds(30);
/// Limit for the question whether the pod is still there, when its side has ended.
constexpr Duration kLastLook = std::chrono::seconds(10);

/// The first byte of each message. The first message of a channel has only the number of the port.
enum class PortChannel : unsigned char { data = 0, problem = 1 };

Awaitable<Metadata> look_at(Call& call, PodAddress pod) {
  Request request{.target = pod.path, .accept = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"};
  const auto answer = co_await pod.connection->send(call, std::move(request));
  const auto text = co_await pod.connection->read_all(call, *answer);
  co_return json::read<Identity>(text).metadata;
}

/// The node says it in words that depend on its container engine.
net::ErrorCode end_for(std::string_view problem) {
  const bool is_refused = problem.contains("refused");
  return is_refused ? asio::error::connection_refused : asio::error::connection_reset;
}

class PortStream final : public net::ByteStream {
 public:
  PortStream(Call& call, PodAddress pod, std::shared_ptr<net::WebSocket> socket)
      : state_(std::make_shared<State>(call, std::move(pod), std::move(socket))) {}
  ~PortStream() override { PortStream::close(); }
  PortStream(const PortStream&) = delete;
  PortStream& operator=(const PortStream&) = delete;

  asio::any_io_executor executor() override { return state_->socket->stream().executor(); }
  void read_some(asio::mutable_buffer into, Done done) override {
    begin_later(executor(), read(state_, into, std::move(done)));
  }
  void write_some(asio::const_buffer from, Done done) override {
    const std::string_view all(static_cast<const char*>(from.data()), from.size());
    begin_later(executor(), write(state_, std::string(all.substr(0, kPieceOfData)), std::move(done)));
  }
  void end_writing() override { end_when_silent(state_); }
  void close() noexcept override {
    state_->end = asio::error::operation_aborted;
    state_->unread.clear();
    state_->timer.cancel();
    state_->call.stop().stop(StopReason::cancelled);
    state_->socket->close();
  }

 private:
  struct State {
    State(Call& begun_by, PodAddress whose, std::shared_ptr<net::WebSocket> opened)
        : call(begun_by), pod(std::move(whose)), socket(std::move(opened)), timer(begun_by.executor()) {}

    net::BackgroundCall call;
    PodAddress pod;
    std::shared_ptr<net::WebSocket> socket;
    std::string unread{};
    std::array<bool, 2> has_begun{};  ///< by channel
    net::ErrorCode end{};             ///< for reads, once `unread` is empty
    std::uint64_t messages = 0;
    asio::steady_timer timer;
  };

  static void take(State& state, const std::string& message) {
    ++state.messages;
    const auto channel = message.empty() ? state.has_begun.size() : static_cast<unsigned char>(message.front());
    if (channel >= state.has_begun.size() || !std::exchange(state.has_begun.at(channel), true)) return;
    const auto text = std::string_view(message).substr(1);
    if (channel == static_cast<std::size_t>(PortChannel::data)) {
      state.unread += text;
    } else if (!text.empty()) {
      log(Level::info, one_line(text, 500));
      state.end = end_for(text);
    }
  }

  static Awaitable<void> receive(std::shared_ptr<State> state) {
    net::ErrorCode end = asio::error::connection_reset;
    try {
      const auto message = co_await state->socket->receive();
      if (message) {
        take(*state, *message);
        co_return;
      }
      state->call.stop_after(kLastLook, state);
      const auto pod = co_await look_at(state->call, state->pod);
      if (!pod.deletion_timestamp && pod.uid == state->pod.uid) end = asio::error::eof;
    } catch (const Error&) {
      // The connection, or the pod.
    }
    // What ended it before is the reason.
    if (!state->end) state->end = end;
  }

  static Awaitable<void> read(std::shared_ptr<State> state, asio::mutable_buffer into, Done done) {
    while (state->unread.empty() && !state->end) co_await receive(state);
    const std::size_t size = std::min(into.size(), state->unread.size());
    if (size == 0) {
      done(state->end, 0);
      co_return;
    }
    asio::buffer_copy(into, asio::buffer(state->unread, size));
    state->unread.erase(0, size);
    done({}, size);
  }

  static Awaitable<void> write(std::shared_ptr<State> state, std::string data, Done done) {
    state->socket->send(static_cast<char>(PortChannel::data) + data);
    const bool is_written = co_await state->socket->sent();
    done(is_written ? net::ErrorCode() : net::ErrorCode(asio::error::broken_pipe), data.size());
  }

  /// Who has said its last word may have closed the connection, which the server would never hear.
  static void end_when_silent(const std::shared_ptr<State>& state) {
    state->timer.expires_after(kSilenceAfterEnd);
    state->timer.async_wait([weak = std::weak_ptr(state), before = state->messages](const net::ErrorCode& cancelled) {
      const auto held = weak.lock();
      if (cancelled || !held) return;
      if (held->messages != before) return end_when_silent(held);
      if (!held->end) held->end = asio::error::timed_out;
      held->socket->close();
    });
  }

  std::shared_ptr<State> state_;
};

}  // namespace

Awaitable<std::unique_ptr<net::ByteStream>> open_port(Call& call, PodAddress pod, std::uint16_t port) {
  Request request{.target = pod.path + "/portforward?ports=" + std::to_string(port), .lasts = true};
  const auto socket = co_await pod.connection->open_socket(call, std::move(request), kPortProtocol);
  // Data without a byte.
  socket->keep_alive(kBetweenMessages, std::string(1, static_cast<char>(PortChannel::data)));
  // A request names the pod, and not which one of that name. Asked behind it, the answer is about that one.
  const auto found = (co_await look_at(call, pod)).uid.value_or("");
  if (!pod.uid.empty() && found != pod.uid) {
    throw Error("k8s.not_running", pod.name + " was replaced by another one of that name")
        .on(pod.connection->cluster());
  }
  pod.uid = found;
  co_return std::make_unique<PortStream>(call, std::move(pod), socket);
}

}  // namespace opshost::k8s
