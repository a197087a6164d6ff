#pragma once
// Amounts and times, rounded for people.
#include <cstdint>
#include <optional>
#include <string>

namespace opshost {

/// Three digits and a binary unit: "1.5GiB", "812MiB", "0B".
std::string humanize_size(std::uint64_t bytes);

/// Local time with the difference to UTC, so that times of several hosts can be compared: "2026-03-01 13:02:11+08",
/// "2026-03-01 05:02:11Z". `seconds` count from 1970. nullopt: no time has that number.
std::optional<std::string> humanize_time(double seconds);

}  // namespace opshost
