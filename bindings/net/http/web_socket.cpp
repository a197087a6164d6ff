#include "bindings/net/http/web_socket.hpp"

#include <array>
#include <random>
#include <utility>

#include "bindings/net/failure.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/text/base64.hpp"

namespace opshost::net {

namespace {

// The first byte of a frame that is the only one of its message.
constexpr unsigned char kMessageFrame = 0x82, kCloseFrame = 0x88, kPongFrame = 0x8a;
/// In the second byte: clients mask what they send.
constexpr unsigned char kMasked = 0x80;

std::string random_bytes(std::size_t count) {
  std::random_device random;
  std::string bytes;
  while (bytes.size() < count) bytes.push_back(static_cast<char>(random()));
  return bytes;
}

std::string number_text(std::uint64_t number, std::size_t count) {
  std::string bytes;
  for (std::size_t i = count; i > 0; --i) bytes.push_back(static_cast<char>(number >> (8 * (i - 1))));
  return bytes;
}

/// What the server says to prove that it knows this protocol.
std::string answer_to(const std::string& key) {
  return base64_encoded(digest_bytes("sha1", key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").value_or(""));
}

}  // namespace

HttpHeaders WebSocket::headers(const std::string& protocols) {
  return {{"Connection", "Upgrade"},
          {"Upgrade", "websocket"},
          {"Sec-WebSocket-Version", "13"},
          {"Sec-WebSocket-Key", base64_encoded(random_bytes(16))},
          {"Sec-WebSocket-Protocol", protocols}};
}

bool WebSocket::agrees(const HttpHead& answer, const HttpHeaders& asked) {
  const std::string* said = answer.header("Sec-WebSocket-Accept");
  for (const auto& [name, value] : asked) {
    if (name == "Sec-WebSocket-Key") return answer.status == 101 && said != nullptr && *said == answer_to(value);
  }
  return false;
}

WebSocket::WebSocket(std::shared_ptr<HttpConnection> connection)
    : connection_(std::move(connection)),
      written_(connection_->stream().executor()),
      timer_(connection_->stream().executor()) {}

Awaitable<std::optional<std::string>> WebSocket::receive() {
  while (!has_ended_) {
    auto incoming = reader_.next();
    if (!incoming) {
      if (connection_->unread().empty() && !co_await connection_->more()) {
        throw Failure(Obstacle::cut, "the connection was lost: the other side closed it without a close frame");
      }
      reader_.feed(connection_->unread());
      connection_->consume(connection_->unread().size());
    } else if (incoming->kind == WebSocketReader::Kind::message) {
      co_return std::move(incoming->payload);
    } else if (incoming->kind == WebSocketReader::Kind::ping) {
      send_frame(kPongFrame, incoming->payload);
    } else {
      has_ended_ = true;
      send_frame(kCloseFrame, incoming->payload.substr(0, 2));
    }
  }
  co_return std::nullopt;
}

void WebSocket::send(std::string_view message) { send_frame(kMessageFrame, message); }

Awaitable<bool> WebSocket::sent() {
  while (writing_) co_await written_.wait();
  co_return !is_lost_;
}

void WebSocket::send_frame(unsigned char first, std::string_view payload) {
  std::string frame{static_cast<char>(first)};
  const std::size_t size = payload.size();
  if (size < 126) {
    frame.push_back(static_cast<char>(kMasked | size));
  } else {
    const bool is_short = size < 1U << 16U;
    frame.push_back(static_cast<char>(kMasked | (is_short ? 126U : 127U)));
    frame += number_text(size, is_short ? 2 : 8);
  }
  const std::string mask = random_bytes(4);
  frame += mask;
  for (std::size_t i = 0; i < size; ++i) frame.push_back(static_cast<char>(payload[i] ^ mask[i % 4]));
  unsent_.push_back(std::move(frame));
  if (!std::exchange(writing_, true)) begin_later(connection_->stream().executor(), write(shared_from_this()));
}

Awaitable<void> WebSocket::write(std::shared_ptr<WebSocket> self) {
  while (!self->unsent_.empty()) {
    const std::string frame = std::move(self->unsent_.front());
    self->unsent_.pop_front();
    try {
      co_await write_all(self->connection_->stream(), asio::buffer(frame));
    } catch (const Failure&) {
      self->is_lost_ = true;
      self->unsent_.clear();
    }
  }
  self->writing_ = false;
  self->written_.notify();
}

void WebSocket::keep_alive(Duration pause, std::string message) {
  timer_.expires_after(pause);
  timer_.async_wait([weak = weak_from_this(), pause, message = std::move(message)](const ErrorCode& cancelled) {
    const auto self = weak.lock();
    if (cancelled || !self || self->connection_->ended()) return;
    self->send(message);
    self->keep_alive(pause, message);
  });
}

void WebSocket::close() noexcept {
  timer_.cancel();
  connection_->close();
}

}  // namespace opshost::net
