#pragma once
// Finds a server's identification. A server, a jump host or a ProxyCommand may print other lines before it (RFC 4253
// 4.2), and libssh2 1.10 fails on an empty one.
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "bindings/ssh/transport/transport.hpp"

namespace opshost::ssh {

inline constexpr std::size_t kLongestPreamble = std::size_t{128} * 1024;

/// The position of the first line that begins with "SSH-"; npos: there is none.
std::size_t find_identification(std::string_view heard);

/// Leaves out the lines before the identification, and appends them to `preamble`. The connection fails when
/// `preamble` has kLongestPreamble bytes.
std::shared_ptr<Transport> without_preamble(std::shared_ptr<Transport> inner, std::shared_ptr<std::string> preamble);

}  // namespace opshost::ssh
