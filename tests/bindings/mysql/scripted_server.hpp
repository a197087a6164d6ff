#pragma once
// A server that says what a test tells it to, for the methods of authentication, which are called the way the client
// library does.
#include <doctest/doctest.h>

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bindings/mysql/connection/authentication.hpp"
#include "bindings/mysql/connection/client_plugin.hpp"
#include "bindings/mysql/connection/handshake.hpp"

namespace opshost::mysql {

/// What a server says, in order, and what it hears. The library's structure comes first: it is given back to us.
struct ScriptedServer {
  MYSQL_PLUGIN_VIO vio{};
  std::deque<std::string> says{};
  std::vector<std::string> heard{};
  std::string current{};
};

inline ScriptedServer& server_of(MYSQL_PLUGIN_VIO* vio) {
  return *reinterpret_cast<ScriptedServer*>(vio);  // its first member
}

inline int read_packet(MYSQL_PLUGIN_VIO* vio, unsigned char** packet) {
  auto& server = server_of(vio);
  if (server.says.empty()) return -1;
  server.current = server.says.front();
  server.says.pop_front();
  *packet = reinterpret_cast<unsigned char*>(server.current.data());  // the interface takes unsigned bytes
  return static_cast<int>(server.current.size());
}

inline int write_packet(MYSQL_PLUGIN_VIO* vio, const unsigned char* packet, int size) {
  // Unsigned bytes, here and below, are what libraries in C take and give.
  server_of(vio).heard.emplace_back(reinterpret_cast<const char*>(packet), static_cast<std::size_t>(size));
  return 0;
}

struct Outcome {
  int result = 0;
  std::vector<std::string> heard{};
  std::string error{};
};

struct LoginSettings {
  bool private_connection = false;
  bool take_public_key = false;
  std::string password = "secret";
};

/// Lets the method `name` speak with a server that `says` that.
inline Outcome authenticate(std::string_view name, std::deque<std::string> says, const LoginSettings& way) {
  std::string password = way.password;
  MARIADB_PVIO pvio{};
  MYSQL mysql{};
  mysql.net.pvio = &pvio;
  mysql.passwd = password.data();
  const std::optional<TlsOptions> no_tls;
  Handshake handshake{
      .tls = &no_tls, .private_connection = way.private_connection, .take_public_key = way.take_public_key};
  const HandshakeScope scope(handshake);
  ScriptedServer server{.says = std::move(says)};
  server.vio.read_packet = read_packet;
  server.vio.write_packet = write_packet;
  for (const AuthenticationPlugin& method : authentication_methods()) {
    if (method.name != name) continue;
    const int result = method.authenticate(&server.vio, &mysql);
    return {.result = result, .heard = server.heard, .error = mysql.net.last_error};
  }
  FAIL("there is no such method");
  return {};
}

}  // namespace opshost::mysql
