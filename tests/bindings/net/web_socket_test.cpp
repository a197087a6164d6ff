// WebSockets: frames of a server, well-formed or not, and how a connection ends.
#include "bindings/net/http/web_socket.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <vector>

#include "bindings/net/connect.hpp"
#include "bindings/net/failure.hpp"
#include "tests/host/support/fake_call.hpp"

namespace opshost::net {

namespace {

using namespace std::string_literals;
using namespace std::chrono_literals;
using test::Loop;

/// What came, one event an element: "message hello", "ping x", "close".
std::vector<std::string> read(std::string_view bytes, std::size_t step) {
  WebSocketReader reader;
  std::vector<std::string> events;
  for (std::size_t i = 0; i < bytes.size(); i += step) {
    reader.feed(bytes.substr(i, step));
    while (const auto incoming = reader.next()) {
      constexpr std::array kNames{"message ", "close ", "ping "};
      events.push_back(kNames.at(static_cast<std::size_t>(incoming->kind)) + incoming->payload);
    }
  }
  return events;
}

std::string refusal_of(const std::string& bytes) {
  try {
    read(bytes, bytes.size());
  } catch (const Error& error) {
    CHECK(error.code() == "net.protocol");
    return error.message();
  }
  return "none";
}

/// A WebSocket, and the server's end of its connection.
struct Pair {
  explicit Pair(Loop& loop) : acceptor(loop.context, asio::ip::tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0)) {
    auto near = loop.run(connect_tcp(loop.call(), "127.0.0.1", acceptor.local_endpoint().port()));
    socket = std::make_shared<WebSocket>(std::make_shared<HttpConnection>(make_stream(std::move(near))));
    server = make_stream(acceptor.accept());
  }
  asio::ip::tcp::acceptor acceptor;
  std::shared_ptr<WebSocket> socket;
  std::unique_ptr<ByteStream> server;
};

/// The payload of a short frame as a client sends it.
std::string unmasked(const std::string& frame) {
  std::string payload = frame.substr(6);
  for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<char>(payload[i] ^ frame[2 + i % 4]);
  return payload;
}

std::string receive_frame(Loop& loop, ByteStream& server) {
  std::array<char, 256> bytes{};
  return {bytes.data(), loop.run(read_some(server, asio::buffer(bytes)))};
}

}  // namespace

TEST_CASE("messages in one frame or several, with a ping between them, whatever the pieces") {
  const std::string bytes = "\x82\x05hello\x02\x02he\x89\x01x\x80\x01y\x8a\x00\x82\x00\x88\x02\x03\xe8"s;
  for (std::size_t step = 1; step <= bytes.size(); ++step) {
    CAPTURE(step);
    CHECK(read(bytes, step) ==
          std::vector<std::string>{"message hello", "ping x", "message hey", "message ", "close \x03\xe8"});
  }
}

TEST_CASE("each form of a length") {
  for (const std::size_t size : {125U, 126U, 65535U, 65536U, 100000U}) {
    std::string frame = "\x82";
    if (size < 126) {
      frame += static_cast<char>(size);
    } else if (size < 65536) {
      frame += {126, static_cast<char>(size >> 8U), static_cast<char>(size)};
    } else {
      frame +=
          {127, 0, 0, 0, 0, 0, static_cast<char>(size >> 16U), static_cast<char>(size >> 8U), static_cast<char>(size)};
    }
    CAPTURE(size);
    CHECK(read(frame + std::string(size, 'a') + "\x82\x01z", 1000) ==
          std::vector<std::string>{"message " + std::string(size, 'a'), "message z"});
  }
}

TEST_CASE("what no server may send") {
  const std::string what = "the answer is not a WebSocket message: ";
  CHECK(refusal_of("\x82\x81mask-x"s) == what + "frames from a server must not be masked");
  CHECK(refusal_of("\xc2\x01x"s) == what + "it uses an extension that was not negotiated");
  CHECK(refusal_of("\x83\x01x"s) == what + "its opcode is unknown");
  CHECK(refusal_of("\x8b\x01x"s) == what + "its opcode is unknown");
  CHECK(refusal_of("\x09\x01x"s) == what + "a control frame is too long or fragmented");
  CHECK(refusal_of("\x89\x7e"s) == what + "a control frame is too long or fragmented");
  CHECK(refusal_of("\x80\x01x"s) == what + "its fragments are out of sequence");
  CHECK(refusal_of("\x02\x01x\x82\x01y"s) == what + "its fragments are out of sequence");
  CHECK(refusal_of("\x82\x7f\xff\xff\xff\xff\xff\xff\xff\xff"s) == what + "it is too long");
  CHECK(refusal_of("HTTP/1.1 400 Bad Request"s) == what + "it uses an extension that was not negotiated");
}

TEST_CASE("an upgrade that the server has not understood is none") {
  const HttpHeaders asked{{"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="}};
  HttpHead answer{.status = 101, .headers = {{"sec-websocket-accept", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="}}};
  CHECK(WebSocket::agrees(answer, asked));
  answer.headers[0].second[0] = 'x';
  CHECK_FALSE(WebSocket::agrees(answer, asked));
  CHECK_FALSE(WebSocket::agrees({.status = 101}, asked));
}

TEST_CASE("both sides talk, pings are answered, and an orderly end is one") {
  Loop loop;
  Pair pair(loop);
  pair.socket->send("to you");
  CHECK(loop.run(pair.socket->sent()));
  const auto frame = receive_frame(loop, *pair.server);
  CHECK(frame.substr(0, 2) == "\x82\x86");
  CHECK(unmasked(frame) == "to you");
  loop.run(write_all(*pair.server, asio::buffer("\x89\x01p\x82\x02ok\x88\x00"s)));
  CHECK(*loop.run(pair.socket->receive()) == "ok");
  CHECK(unmasked(receive_frame(loop, *pair.server)) == "p");
  CHECK_FALSE(loop.run(pair.socket->receive()));
  CHECK_FALSE(loop.run(pair.socket->receive()));
}

TEST_CASE("a connection that ends without a word was lost") {
  Loop loop;
  Pair pair(loop);
  loop.run(write_all(*pair.server, asio::buffer("\x82\x05hel"s)));
  pair.server->close();
  try {
    loop.run(pair.socket->receive());
    FAIL("nothing was thrown");
  } catch (const Failure& failure) {
    CHECK(failure.obstacle() == Obstacle::cut);
    CHECK(failure.message() == "the connection was lost: the other side closed it without a close frame");
  }
}

TEST_CASE("signs of life are messages, and end with the connection") {
  Loop loop;
  Pair pair(loop);
  pair.socket->keep_alive(1ms, "alive");
  for (int i = 0; i < 2; ++i) CHECK(unmasked(receive_frame(loop, *pair.server)).starts_with("alive"));
  pair.socket->close();
  pair.socket->send("too late");
  CHECK_FALSE(loop.run(pair.socket->sent()));
}

}  // namespace opshost::net
