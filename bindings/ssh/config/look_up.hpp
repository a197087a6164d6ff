#pragma once
// What can be known of a host without connecting.
#include "bindings/ssh/auth/scan.hpp"

namespace opshost::ssh {

/// Resolves the first machine on the route to a host: the first jump host, or the host itself. Connects to nothing.
/// Throws ssh.unreachable if the name has no address, and the errors of reading ssh_config.
Awaitable<void> look_up(Call& call, HostKeysOptions options);

/// The files of this machine that decide how these hosts are reached: see LocalFiles::add_setting_files.
Awaitable<std::vector<std::string>> setting_files(Call& call, std::vector<HostKeysOptions> hosts);

/// What ssh_config decides for a host: {host, port, user, keys, jumps, proxy, places}. `places` has the line that set
/// a keyword, by its name in lower case. Reads no key, and connects to nothing. Throws Error("ssh.config").
Awaitable<Value> configured_route(Call& call, HostKeysOptions options);

}  // namespace opshost::ssh
