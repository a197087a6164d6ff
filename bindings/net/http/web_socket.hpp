#pragma once
// A WebSocket (RFC 6455) for binary messages, on a connection that HttpClient has opened and the server has upgraded.
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bindings/net/http/connection.hpp"
#include "bindings/net/http/message.hpp"
#include "bindings/net/http/web_socket_reader.hpp"

namespace opshost::net {

class WebSocket : public std::enable_shared_from_this<WebSocket> {
 public:
  /// The headers of the request for one. `protocols`: names with commas; the server chooses one.
  [[nodiscard]] static HttpHeaders headers(const std::string& protocols);
  /// True if this head of an answer agrees to a request with these headers.
  [[nodiscard]] static bool agrees(const HttpHead& answer, const HttpHeaders& asked);

  explicit WebSocket(std::shared_ptr<HttpConnection> connection);
  ~WebSocket() { close(); }
  WebSocket(const WebSocket&) = delete;
  WebSocket& operator=(const WebSocket&) = delete;

  /// For close_on_stop.
  [[nodiscard]] ByteStream& stream() { return connection_->stream(); }

  /// The next message; nullopt when the server has said that no more comes. Answers pings. Throws Failure(cut), also
  /// for a connection that ends without that word, and Error("net.protocol").
  Awaitable<std::optional<std::string>> receive();
  /// Sends a message after those before it, without waiting for that. A lost connection shows in receive() and sent().
  void send(std::string_view message);
  /// Returns when all of that is written. False: the connection was lost before.
  Awaitable<bool> sent();
  /// Sends this message after each pause of that length. It should mean nothing to the server: balancers, and servers
  /// that end silent connections, do not count pings.
  void keep_alive(Duration pause, std::string message);
  void close() noexcept;

 private:
  /// `first`: the frame's first byte.
  void send_frame(unsigned char first, std::string_view payload);
  static Awaitable<void> write(std::shared_ptr<WebSocket> self);

  std::shared_ptr<HttpConnection> connection_;
  WebSocketReader reader_;
  bool has_ended_ = false;
  std::deque<std::string> unsent_;
  bool writing_ = false;
  bool is_lost_ = false;
  Event written_;
  asio::steady_timer timer_;
};

}  // namespace opshost::net
