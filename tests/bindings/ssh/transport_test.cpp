// What carries a session's bytes calls again for what was left of them.
#include "bindings/ssh/transport/transport.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

namespace opshost::ssh {

namespace {

constexpr std::string_view kInput = "SSH-2.0-server\r\nand the first packet";

/// Has all of it at the first read, and nothing more.
class OneAnswer final : public net::ByteStream {
 public:
  explicit OneAnswer(asio::io_context& io) : io_(io) {}
  asio::any_io_executor executor() override { return io_.get_executor(); }
  void read_some(asio::mutable_buffer into, Done done) override {
    const std::size_t size = asio::buffer_copy(into, asio::buffer(kInput));
    asio::post(io_, [done = std::move(done), size] { done({}, size); });
  }
  void write_some(asio::const_buffer, Done) override {}
  void end_writing() override {}
  void close() noexcept override {}

 private:
  asio::io_context& io_;
};

/// How often it calls while a reader takes `kInput` byte by byte, and asks to be called before each.
std::size_t calls_of(asio::io_context& io, Transport& transport) {
  std::size_t calls = 0;
  transport.listen([&calls] { ++calls; });
  std::array<char, 1> byte{};
  for (const char wanted : kInput) {
    transport.watch();
    io.restart();
    io.run_one_for(std::chrono::seconds(5));
    io.poll();
    if (transport.receive(byte) != 1 || byte[0] != wanted) break;
  }
  return calls;
}

}  // namespace

TEST_CASE("a stream through another host calls for every byte that is left") {
  asio::io_context io;
  const auto transport = make_stream_transport(std::make_unique<OneAnswer>(io));
  CHECK(calls_of(io, *transport) == kInput.size());
  transport->close();
}

TEST_CASE("so does a socket, which reads ahead") {
  std::array<int, 2> ends{};
  REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) == 0);
  const Descriptor server(ends[1]);
  REQUIRE(write(server.get(), kInput.data(), kInput.size()) == static_cast<ssize_t>(kInput.size()));
  asio::io_context io;
  const auto transport = make_socket_transport(io.get_executor(), Descriptor(ends[0]));
  CHECK(calls_of(io, *transport) == kInput.size());
  transport->close();
}

}  // namespace opshost::ssh
