#include "bindings/ssh/config/canonical_host.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>

#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

/// Normalises an address: "127.1" to "127.0.0.1". nullopt: not an address.
std::optional<std::string> usual_address(const std::string& text) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* list = nullptr;
  if (getaddrinfo(text.c_str(), nullptr, &hints, &list) != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owned(list, &freeaddrinfo);
  std::array<char, NI_MAXHOST> usual{};
  if (getnameinfo(list->ai_addr, list->ai_addrlen, usual.data(), usual.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
    return std::nullopt;
  }
  return std::string(usual.data());
}

/// The target of an alias, if the rules allow it to replace the name.
std::string behind_alias(const std::string& name, const std::string& found, const CanonicalRules& rules) {
  const bool may = !found.empty() && (!rules.has_proxy || rules.behind_a_proxy_too);
  const bool allowed = may && std::any_of(rules.aliases.begin(), rules.aliases.end(), [&](const auto& rule) {
                         return matches_host_list(rule.first, name) && matches_host_list(rule.second, found);
                       });
  return allowed ? lower_case(found) : name;
}

}  // namespace

std::string canonical_host(const std::string& host, const CanonicalRules& rules, const ThisMachine& machine) {
  if (const auto address = usual_address(host)) return *address;
  std::string name = lower_case(host);
  if (name.find_first_not_of("0123456789.") == std::string::npos || name.find_first_of(":%") != std::string::npos) {
    return name;  // looks like an address, but is invalid
  }
  const bool looks = !rules.has_proxy || rules.behind_a_proxy_too;
  const auto dots = static_cast<std::size_t>(std::count(name.begin(), name.end(), '.'));
  if (rules.wanted && looks && (name.ends_with('.') || dots <= rules.most_dots)) {
    std::vector<std::string> candidates;
    if (name.ends_with('.')) candidates.push_back(name);
    for (const std::string& domain : rules.domains) {
      if (!name.ends_with('.')) candidates.push_back(name + "." + domain + ".");
    }
    for (std::string& candidate : candidates) {
      const auto found = machine.look_up(candidate);
      if (!found) continue;
      candidate.pop_back();
      return behind_alias(candidate, *found, rules);
    }
    if (!rules.may_fail) {
      throw Error("ssh.config", describe(Value(name)) +
                                    " is in none of CanonicalDomains, and "
                                    "CanonicalizeFallbackLocal forbids a fallback");
    }
  }
  if (!rules.aliases.empty() && looks) return behind_alias(name, machine.look_up(name).value_or(""), rules);
  return name;
}

}  // namespace opshost::ssh
