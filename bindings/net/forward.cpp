#include "bindings/net/forward.hpp"

#include <sys/socket.h>

#include <utility>

#include "bindings/net/accept_loop.hpp"
#include "bindings/net/background_call.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/net/relay.hpp"

namespace opshost::net {

namespace {

/// Closes with a reset unless the server has ended its side. Otherwise the client would take the loss of the tunnel for
/// the end of the data.
class ClientStream final : public ByteStream {
 public:
  explicit ClientStream(TcpSocket socket)
      : descriptor_(socket.native_handle()), stream_(make_stream(std::move(socket))) {
    set_resets(true);
  }

  asio::any_io_executor executor() override { return stream_->executor(); }
  void read_some(asio::mutable_buffer into, Done done) override { stream_->read_some(into, std::move(done)); }
  void write_some(asio::const_buffer from, Done done) override { stream_->write_some(from, std::move(done)); }
  void end_writing() override {
    set_resets(false);
    stream_->end_writing();
  }
  void close() noexcept override {
    descriptor_ = -1;
    stream_->close();
  }

 private:
  void set_resets(bool resets) const {
    const linger option{.l_onoff = resets ? 1 : 0, .l_linger = 0};
    if (descriptor_ >= 0) setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &option, sizeof option);
  }

  int descriptor_;
  std::unique_ptr<ByteStream> stream_;
};

}  // namespace

struct Forward::State : std::enable_shared_from_this<State> {
  State(Call& begun_by, std::shared_ptr<Route> way, ForwardedPort target)
      : call(begun_by), route(std::move(way)), wanted(std::move(target)), acceptor(begun_by.executor()) {}

  BackgroundCall call;
  std::shared_ptr<Route> route;
  ForwardedPort wanted;
  asio::ip::tcp::acceptor acceptor;
  std::uint16_t port = 0;

  void listen() {
    ErrorCode error;
    const auto address = asio::ip::make_address(wanted.local_host, error);
    if (error) {
      throw Error("usage.argument", "local_host is " + describe(Value(wanted.local_host)) +
                                        ", which is not an address of this machine: give 127.0.0.1 or ::1");
    }
    const asio::ip::tcp::endpoint endpoint(address, wanted.local_port);
    acceptor.open(endpoint.protocol(), error);
    if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) acceptor.bind(endpoint, error);
    if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
    if (error) {
      throw Error("net.local_port", "cannot listen on port " + std::to_string(wanted.local_port) + " of " +
                                        wanted.local_host + ": " + words_of(error));
    }
    port = acceptor.local_endpoint().port();
    accept();
  }

  void accept() {
    const std::weak_ptr<State> weak = weak_from_this();
    accept_each(acceptor, weak, [weak](TcpSocket socket) {
      const auto self = weak.lock();
      if (!self) return;
      begin_later(self->call.executor(), carry(self, std::make_unique<ClientStream>(std::move(socket))));
    });
  }

  static Awaitable<void> carry(std::shared_ptr<State> self, std::unique_ptr<ByteStream> client) {
    std::unique_ptr<ByteStream> server;
    try {
      server = co_await self->route->open_tcp(self->call, self->wanted.host, self->wanted.port, kConnectTimeout);
    } catch (const Error&) {
      // The client sees what a closed port looks like: a connection that ends at once.
      client->close();
      co_return;
    }
    co_await relay(self->call, std::move(client), std::move(server));
  }
};

Forward::Forward(Call& call, std::shared_ptr<Route> route, const ForwardedPort& port)
    : state_(std::make_shared<State>(call, std::move(route), port)) {
  state_->listen();
}

std::string Forward::subject() const {
  return "forward " + std::to_string(state_->port) + " to " + state_->wanted.host + ":" +
         std::to_string(state_->wanted.port) + " by " + state_->route->name();
}

std::int64_t Forward::port() const { return state_->port; }

void Forward::close() {
  ErrorCode ignored;
  state_->acceptor.close(ignored);
  state_->call.stop().stop(StopReason::cancelled);
}

}  // namespace opshost::net
