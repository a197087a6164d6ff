#include "bindings/ssh/config/wildcard.hpp"

#include <algorithm>
#include <cctype>
#include <optional>

#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

bool matches_pattern(std::string_view pattern, std::string_view text) {
  // On a mismatch only the last star takes one more letter; earlier stars need no backtracking.
  std::size_t p = 0;
  std::size_t t = 0;
  std::optional<std::size_t> star;
  std::size_t resume = 0;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      resume = t;
    } else if (p < pattern.size() && (pattern[p] == '?' || pattern[p] == text[t])) {
      ++p;
      ++t;
    } else if (star) {
      p = *star + 1;
      t = ++resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

bool matches_list(std::string_view patterns, std::string_view text) {
  bool matched = false;
  while (!patterns.empty()) {
    const std::size_t end = std::min(patterns.find(','), patterns.size());
    std::string_view pattern = patterns.substr(0, end);
    patterns.remove_prefix(std::min(end + 1, patterns.size()));
    const bool excludes = pattern.starts_with('!');
    if (excludes) pattern.remove_prefix(1);
    if (!matches_pattern(pattern, text)) continue;
    if (excludes) return false;
    matched = true;
  }
  return matched;
}

bool matches_host_list(std::string_view patterns, std::string_view host) {
  return matches_list(lower_case(patterns), lower_case(host));
}

}  // namespace opshost::ssh
