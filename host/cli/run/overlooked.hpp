#pragma once
#include <optional>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

/// The outcome of a script that returned without checking failed items of its fan-outs: the same as if the error had
/// been raised. nullopt: there are no such failures.
std::optional<Outcome> overlooked_failures(Runtime& runtime);

}  // namespace opshost::cli
