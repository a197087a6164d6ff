#pragma once
// An HTTP/1.1 client for one endpoint. All fibers share a few kept connections.
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/net/http/connection.hpp"
#include "bindings/net/http/parser.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::net {

class HttpClient;

/// Permission to use one of the shared connections; returned by the destructor.
class HttpSlot {
 public:
  HttpSlot() = default;
  explicit HttpSlot(std::shared_ptr<HttpClient> client) : client_(std::move(client)) {}
  HttpSlot(HttpSlot&&) noexcept = default;
  HttpSlot& operator=(HttpSlot&& other) noexcept {
    std::swap(client_, other.client_);
    return *this;
  }
  ~HttpSlot();

 private:
  std::shared_ptr<HttpClient> client_;
};

/// An answer that is being received. Destroying it early closes its connection.
class HttpAnswer {
 public:
  HttpAnswer(std::shared_ptr<HttpClient> client, HttpSlot slot, std::shared_ptr<HttpConnection> connection,
             HttpParser parser);
  ~HttpAnswer();
  HttpAnswer(const HttpAnswer&) = delete;
  HttpAnswer& operator=(const HttpAnswer&) = delete;

  [[nodiscard]] const HttpHead& head() const { return parser_.head(); }
  [[nodiscard]] unsigned status() const { return head().status; }

  /// The next piece of the body, about 64KiB at most; empty at the end. Throws Failure(cut), Error("net.protocol").
  Awaitable<std::string> read(Call& call);
  /// The rest of the body, appended to `body`. Throws Error("net.too_large") beyond `limit` bytes.
  Awaitable<std::string> read_all(Call& call, std::uint64_t limit, std::string body = {});
  /// After an upgrade: the raw connection, for both directions. Bytes after the head are in its unread(). nullptr: the
  /// answer is complete, and the connection was given back.
  std::shared_ptr<HttpConnection> take_connection();

 private:
  /// If the connection has ended, the answer must be complete.
  Awaitable<void> receive_more(HttpConnection& connection);
  void finish();

  std::shared_ptr<HttpClient> client_;
  HttpSlot slot_;
  std::shared_ptr<HttpConnection> connection_;
  HttpParser parser_;
};

class HttpClient : public std::enable_shared_from_this<HttpClient> {
 public:
  using Open = std::function<Awaitable<std::unique_ptr<ByteStream>>(Call&)>;
  struct Options {
    std::string host;  ///< value of the Host header
    Open open;         ///< opens a new connection to the endpoint
    /// Returns a more precise exception for the end of a connection than "connection lost"; nullptr: there is none.
    std::function<std::exception_ptr(const ErrorCode&)> explain{};
    std::size_t sockets = 8;
  };

  explicit HttpClient(Options options) : options_(std::move(options)) {}
  /// A kept connection owns itself until it is closed.
  ~HttpClient() { close(); }
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// Sends a request and returns the head of the answer.
  ///
  /// Throws the errors of opening a connection, Failure(cut) and Error("net.protocol"). For a change, these are
  /// maybe_applied once a byte was sent. If a kept connection turns out to be dead before any answer, the request is
  /// repeated once on a new one. This applies only to reads, and to requests of which nothing was sent.
  Awaitable<std::unique_ptr<HttpAnswer>> send(Call& call, HttpRequest request);

  /// Closes idle connections. Those in use close after their request.
  void close();
  /// Number of idle connections.
  [[nodiscard]] std::size_t idle() const { return idle_.size(); }

 private:
  friend class HttpAnswer;
  friend class HttpSlot;
  struct Attempt;

  Awaitable<HttpSlot> slot(Call& call);
  void release_slot();
  std::shared_ptr<HttpConnection> take_idle();
  void keep(std::shared_ptr<HttpConnection> connection);
  Awaitable<std::shared_ptr<HttpConnection>> open(Call& call);
  Awaitable<void> transmit(Call& call, HttpConnection& connection, const HttpRequest& request, Attempt& attempt);
  Awaitable<void> transmit_body(Call& call, HttpConnection& connection, const HttpRequest& request, Attempt& attempt);
  Awaitable<void> write(HttpConnection& connection, std::string_view bytes, Attempt& attempt);
  Awaitable<HttpParser> receive(HttpConnection& connection, const HttpRequest& request, Attempt& attempt);
  [[nodiscard]] std::exception_ptr explained(std::exception_ptr failure, const HttpConnection& connection) const;

  Options options_;
  std::vector<std::shared_ptr<HttpConnection>> idle_;  ///< most recently used last
  std::deque<std::shared_ptr<Event>> waiting_;
  std::size_t in_use_ = 0;
  bool keeps_ = true;
};

}  // namespace opshost::net
