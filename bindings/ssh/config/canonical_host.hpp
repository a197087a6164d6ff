#pragma once
// Implements CanonicalizeHostname and related settings: converts a host name as typed to its canonical name.
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "bindings/ssh/config/this_machine.hpp"

namespace opshost::ssh {

struct CanonicalRules {
  bool wanted = false;
  bool behind_a_proxy_too = false;  ///< true for CanonicalizeHostname always
  bool has_proxy = false;
  std::vector<std::string> domains{};
  std::size_t most_dots = 1;
  bool may_fail = true;  ///< CanonicalizeFallbackLocal
  /// CanonicalizePermittedCNAMEs: a pattern for names, and one for the alias targets that may replace them.
  std::vector<std::pair<std::string, std::string>> aliases{};
};

/// Names are returned in lower case, addresses in their usual form. Throws Error("ssh.config") if the rules require a
/// name from a domain, and no domain has it.
std::string canonical_host(const std::string& host, const CanonicalRules& rules, const ThisMachine& machine);

}  // namespace opshost::ssh
