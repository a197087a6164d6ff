#pragma once
// Parses a server's first packet (RFC 4253 7.1), to explain why the key exchange failed.
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bindings/ssh/transport/session.hpp"

namespace opshost::ssh {

/// Comma-separated lists, as the server sent them.
struct ServerOffer {
  std::string key_exchanges;
  std::string host_keys;
  std::string ciphers;
  std::string macs;
};
/// nullopt: the packet is missing or incomplete.
std::optional<ServerOffer> server_offer(std::string_view first_bytes);

/// "it takes only the MACs a,b, and libssh2 1.10.0 has none of them; ...". Empty: there is a common algorithm in each
/// list. Ignores types of host keys, which depend on known_hosts.
std::string missing_agreement(const Session& session, const ServerOffer& offer);

}  // namespace opshost::ssh
