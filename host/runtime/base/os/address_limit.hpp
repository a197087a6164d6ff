#pragma once
// `ulimit -v` and `ulimit -d`. If a script's memory reached them, none would be left to report that.
#include <cstddef>
#include <optional>
#include <string>

namespace opshost {

/// `wanted`, or less if the limits leave less than that for a script. Only for the loop's thread.
std::size_t within_address_limit(std::size_t wanted);

/// "ulimit -v 300000" if that has lowered a script's limit.
const std::optional<std::string>& lowering_address_limit();

}  // namespace opshost
