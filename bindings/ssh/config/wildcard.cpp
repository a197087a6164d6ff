#include "bindings/ssh/config/wildcard.hpp"

#include <algorithm>
#include <cctype>

#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/wildcard.hpp"

namespace opshost::ssh {

bool matches_list(std::string_view patterns, std::string_view text) {
  bool matched = false;
  while (!patterns.empty()) {
    const std::size_t end = std::min(patterns.find(','), patterns.size());
    std::string_view pattern = patterns.substr(0, end);
    patterns.remove_prefix(std::min(end + 1, patterns.size()));
    const bool excludes = pattern.starts_with('!');
    if (excludes) pattern.remove_prefix(1);
    if (!matches_wildcard(pattern, text)) continue;
    if (excludes) return false;
    matched = true;
  }
  return matched;
}

bool matches_host_list(std::string_view patterns, std::string_view host) {
  return matches_list(lower_case(patterns), lower_case(host));
}

}  // namespace opshost::ssh
