#pragma once
// Resolves where the client library connects. The library gets only numeric addresses and Unix sockets: its own name
// lookup would block a thread. Servers behind an ssh connection are reached through a socket on this machine.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bindings/mysql/connection/settings.hpp"
#include "bindings/net/private_endpoint.hpp"

namespace opshost::mysql {

struct ServerAddress {
  std::string socket{};                  ///< empty: TCP
  std::vector<std::string> addresses{};  ///< numeric, tried in this order
};

/// Resolves the addresses of one server's connections. Runs on the loop. Has to live as long as connections through
/// `via` are in use.
class AddressResolver {
 public:
  /// Throws Error("mysql.unreachable") if a name cannot be resolved or the route fails.
  Awaitable<ServerAddress> find(Call& call, Settings settings);
  /// Why the route failed. It knows more than the library, which only saw a closed connection.
  [[nodiscard]] Error explained(const Error& seen_by_library) const;

 private:
  std::shared_ptr<net::PrivateEndpoint> endpoint_;
};

}  // namespace opshost::mysql
