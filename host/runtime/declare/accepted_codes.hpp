#pragma once
// The option `accept`: exit codes of a command that are no failure. The same in every binding that runs commands.
#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost {

enum class AnyExitCode : std::uint8_t { any };
OPSHOST_ENUM(AnyExitCode, "Every exit code is an answer, and so is an end by a signal", (any, "any"))

using ExitCodeList = std::vector<std::int64_t>;
using AcceptedCodes = std::variant<ExitCodeList, AnyExitCode>;

inline bool accepts_all(const AcceptedCodes& accepted) { return std::holds_alternative<AnyExitCode>(accepted); }

inline bool accepts(const AcceptedCodes& accepted, std::int64_t exit_code) {
  const auto* codes = std::get_if<ExitCodeList>(&accepted);
  return codes == nullptr || std::find(codes->begin(), codes->end(), exit_code) != codes->end();
}

/// As Lua writes it: {0, 1} or "any". A long run of codes is "0 to 124".
inline std::string default_text(const AcceptedCodes& accepted) {
  const auto* codes = std::get_if<ExitCodeList>(&accepted);
  if (codes == nullptr) return "\"any\"";
  std::string text;
  for (auto first = codes->begin(); first != codes->end();) {
    auto last = first;
    while (last + 1 != codes->end() && *last < *(last + 1) && *last + 1 == *(last + 1)) ++last;
    if (last - first < 9) last = first;
    text += (text.empty() ? "" : ", ") + std::to_string(*first);
    if (last != first) text += " to " + std::to_string(*last);
    first = last + 1;
  }
  return "{" + text + "}";
}

}  // namespace opshost
