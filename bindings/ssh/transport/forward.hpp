#pragma once
// Forwards a port of this machine to one that a host can reach.
#include "bindings/net/forward.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::ssh {

struct ForwardOptions {
  std::string host = "localhost";
  std::uint16_t port = 0;
  std::string local_host = "127.0.0.1";
  std::uint16_t local_port = 0;
};
OPSHOST_RECORD(ForwardOptions, "What to forward", (host, "target host, as seen from the SSH host"),
               (port, "target port", required), (local_host, "local address to listen on"),
               (local_port, "local port to listen on; 0 selects a free one"))

/// A type of its own, because each module declares its handles itself.
class Forward final : public net::Forward {
 public:
  using net::Forward::Forward;
};

}  // namespace opshost::ssh
