#pragma once
// Docker's engine reports a program that it cannot start as if the program had run: with an exit code of 126 or 127,
// and with the reason in place of the output. A Kubernetes node with that engine passes both on.
#include <cstdint>
#include <string_view>

namespace opshost::place {

/// True if the exit code and the beginning of stdout are those of such a refusal. This is no proof: a program that runs
/// `docker exec` itself ends in the same way.
bool looks_like_refusal_to_start(std::int64_t exit_code, std::string_view output);

}  // namespace opshost::place
