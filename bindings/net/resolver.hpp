#pragma once
// Resolves names with c-ares, so that a silent name server delays only the call that asked.
#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

#include "host/runtime/fiber/call.hpp"

namespace opshost::net {

using TcpEndpoint = asio::ip::tcp::endpoint;

/// The addresses of `host`, in the order to try them. Numeric addresses are returned as they are ("::1", also "[::1]").
/// /etc/hosts comes before the name servers of /etc/resolv.conf; both are read again for each query.
///
/// Throws Failure with name_unknown or name_server_failed. Ends at once if the call is stopped.
Awaitable<std::vector<TcpEndpoint>> resolve(Call& call, std::string host, std::uint16_t port);

}  // namespace opshost::net
