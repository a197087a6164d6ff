#include "bindings/common/refusal_to_start.hpp"

#include <algorithm>
#include <array>

namespace opshost::place {

bool looks_like_refusal_to_start(std::int64_t exit_code, std::string_view output) {
  if (exit_code != 126 && exit_code != 127) return false;
  // Engines up to 17.11 write this, alone or inside an error of their RPC.
  constexpr std::string_view kOld = "oci runtime error: exec failed";
  if (output.starts_with("rpc error: code = ")) return output.contains(kOld);
  constexpr std::array<std::string_view, 5> kBeginnings{"OCI runtime exec failed", kOld,
                                                        "cannot exec in a stopped state", "unable to find user ",
                                                        "unable to find group "};
  return std::ranges::any_of(kBeginnings, [output](std::string_view words) { return output.starts_with(words); });
}

}  // namespace opshost::place
