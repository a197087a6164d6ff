// A server that takes a connection, begins the handshake and falls silent.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "bindings/mysql/connection/link.hpp"
#include "host/runtime/base/error.hpp"
#include "tests/bindings/mysql/greeting_server.hpp"

namespace opshost::mysql {

TEST_CASE("a server that falls silent in the handshake is unreachable after the time that opening may take") {
  std::vector<Descriptor> kept;
  const GreetingServer server([&](Descriptor connection) { kept.push_back(std::move(connection)); });
  Settings settings;
  settings.port = server.port();
  settings.user = "app";
  settings.connect_timeout = std::chrono::seconds(1);
  const auto began = Clock::now();
  std::string code;
  std::string message;
  try {
    Link::open(settings, {.addresses = {"127.0.0.1"}});
  } catch (const Error& error) {
    code = error.code();
    message = error.message();
  }
  CHECK(code == "mysql.unreachable");
  CHECK(message ==
        "no connection: Lost connection to server at 'reading authorization packet', system error: 110 "
        "[2013 HY000]; check that the server runs, and that firewalls allow the connection");
  CHECK(Clock::now() - began < std::chrono::seconds(10));
}

}  // namespace opshost::mysql
