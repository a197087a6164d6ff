#pragma once
// Matches the patterns of ssh_config and known_hosts: ssh_config(5), PATTERNS.
#include <string>
#include <string_view>

namespace opshost::ssh {

/// Comma-separated patterns. A matching pattern with `!` excludes, whatever the others say.
bool matches_list(std::string_view patterns, std::string_view text);
/// The same for host names, ignoring case.
bool matches_host_list(std::string_view patterns, std::string_view host);

}  // namespace opshost::ssh
