#pragma once
// A server of the tests: greets each client, and then says what it is told to.
#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <string>
#include <thread>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::mysql {

/// The greeting of a MariaDB 10.11 that takes mysql_native_password.
inline std::string greeting() {
  std::string body =
      "\x0a"
      "5.5.5-10.11.6-MariaDB";
  body += '\0';
  body += std::string(
      "\x07\0\0\0"
      "12345678"
      "\0",
      13);  // connection, nonce
  body += std::string(
      "\xfe\xf7"
      "\x2d"
      "\x02\0"
      "\xbf\x81"
      "\x15",
      8);  // capabilities, charset, status
  body += std::string(10, '\0');
  body += "123456789012";
  body += '\0';
  body += "mysql_native_password";
  body += '\0';
  std::string packet{static_cast<char>(body.size()), 0, 0, 0};
  return packet + body;
}

class GreetingServer {
 public:
  /// `speak` has the connection after the greeting, one at a time.
  explicit GreetingServer(std::function<void(Descriptor)> speak)
      : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)), speak_(std::move(speak)) {
    sockaddr_in place{};
    place.sin_family = AF_INET;
    place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* address = reinterpret_cast<sockaddr*>(&place);  // as the socket calls take it
    socklen_t size = sizeof(place);
    REQUIRE(::bind(listener_.get(), address, size) == 0);
    REQUIRE(::listen(listener_.get(), 8) == 0);
    REQUIRE(::getsockname(listener_.get(), address, &size) == 0);
    port_ = ntohs(place.sin_port);
    thread_ = std::thread([this] { serve(); });
  }
  ~GreetingServer() {
    ::shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
  }
  GreetingServer(const GreetingServer&) = delete;
  GreetingServer& operator=(const GreetingServer&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  void serve() {
    for (;;) {
      Descriptor connection(::accept(listener_.get(), nullptr, nullptr));
      if (!connection) return;
      const std::string text = greeting();
      CHECK(::send(connection.get(), text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size()));
      speak_(std::move(connection));
    }
  }

  Descriptor listener_;
  std::function<void(Descriptor)> speak_;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

}  // namespace opshost::mysql
