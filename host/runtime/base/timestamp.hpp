#pragma once
// Parses RFC 3339 timestamps, as journals, Docker engines and Kubernetes write them.
#include <optional>
#include <string_view>

namespace opshost {

/// Seconds since 1970 of "2026-03-01T05:02:11.123Z" or "2026-03-01T13:02:11+08:00". nullopt for other texts.
std::optional<double> parse_timestamp(std::string_view text);

}  // namespace opshost
