#pragma once
// Converts a CPU limit to fields of the engine's API.
#include "host/runtime/base/value.hpp"

namespace opshost::docker {

/// API version since which an engine accepts the limit as a number of processors. Older engines need a quota per 100
/// ms, which newer ones compute themselves. Each ignores the other's field silently.
inline constexpr int kCpusSince = 1025;
inline constexpr int kCpusInUpdateSince = 1029;

/// Adds the limit to a HostConfig or an update.
void add_cpu_limit(ValueMap& host, double cpus, bool takes_number);

}  // namespace opshost::docker
