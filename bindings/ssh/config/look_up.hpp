#pragma once
// What can be known of a host without connecting.
#include "bindings/ssh/auth/scan.hpp"

namespace opshost::ssh {

/// Resolves the first machine on the route to a host: the first jump host, or the host itself. Connects to nothing.
/// Throws ssh.unreachable if the name has no address, and the errors of reading ssh_config.
Awaitable<void> look_up(Call& call, HostKeysOptions options);

/// The files of this machine that decide how these hosts are reached: see LocalFiles::add_setting_files.
Awaitable<std::vector<std::string>> setting_files(Call& call, std::vector<HostKeysOptions> hosts);

}  // namespace opshost::ssh
