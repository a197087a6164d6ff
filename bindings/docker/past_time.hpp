#pragma once
// The options `since` and `before`: an age, or a time in seconds since 1970. bindings/k8s/lua/past_time.lua has the
// same rule.
#include <cstdint>
#include <string>

#include "host/runtime/base/time.hpp"

namespace opshost::docker {

/// The time that the option means, in nanoseconds since 1970. Throws Error("usage.argument") for one far in the future.
std::int64_t past_time(const char* option, Duration given);

/// Nanoseconds in the engine's format: seconds with nine decimals.
std::string time_parameter(std::int64_t nanoseconds);

}  // namespace opshost::docker
