#include "host/runtime/base/text/wildcard.hpp"

#include <cstddef>
#include <optional>

namespace opshost {

bool matches_wildcard(std::string_view pattern, std::string_view text) {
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

}  // namespace opshost
