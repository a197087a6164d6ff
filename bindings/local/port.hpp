#pragma once
// Checks whether something listens on a TCP port.
#include <cstdint>
#include <string>

#include "bindings/net/route.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::local {

struct PortOptions {
  Duration connect_timeout = std::chrono::seconds(5);
  net::Via via{};
};
OPSHOST_RECORD(PortOptions, "How to check a port", (connect_timeout, "timeout; no answer within it counts as closed"),
               (via, "an ssh connection; the check is made from that host"))

struct PortAnswer {
  bool answers = false;
  std::string seen{};
};
OPSHOST_RECORD(PortAnswer, "Result of a port check", (answers, "true: a connection was accepted"),
               (seen, "the error of the connection attempt"))

/// Connects and closes at once. Throws Error local.unreachable if there is no result, for example because the name is
/// unknown.
Awaitable<PortAnswer> ask_port(Call& call, std::string host, std::uint16_t port, PortOptions options);

}  // namespace opshost::local
