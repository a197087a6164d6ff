#pragma once
// The list in the environment variable no_proxy: servers that are reached without the proxy.
#include <cstdint>
#include <string>

namespace opshost::net {

/// True if the list has the server. Commas or blanks separate its entries, and case is ignored:
///   *                                          every server
///   example.com, .example.com, *.example.com   this name and its subdomains
///   10.1.2.3, ::1, [::1]                       this address, in any spelling
///   10.0.0.0/8, fd00::/8                       the addresses of a network
///   example.com:8443, [::1]:8443               only this port
/// Names are not resolved, so a network matches only a `host` that is an address. Invalid entries match nothing.
bool bypasses_proxy(const std::string& list, const std::string& host, std::uint16_t port);

}  // namespace opshost::net
