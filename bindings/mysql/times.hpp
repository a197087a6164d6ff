#pragma once
// Converts DATE, DATETIME, TIMESTAMP and TIME texts of the server to numbers and back.
#include <cstdint>
#include <optional>
#include <string>

#include "host/runtime/declare/record.hpp"

namespace opshost::mysql {

struct EpochOptions {
  std::string utc_offset = "+00:00";
};
OPSHOST_RECORD(EpochOptions, "The time zone of a text",
               (utc_offset, "offset of its time zone; a TIMESTAMP is in the time zone of the session, @@time_zone"))

/// Converts "2024-02-29" or "2024-02-29 12:00:00.5" to seconds since 1970. nullopt for the zero date, or if month or
/// day is 0. Throws usage.argument for other texts.
std::optional<double> to_epoch(const std::string& text, const EpochOptions& options);

/// The DATETIME for that time, with microseconds if there are any. Throws usage.argument outside the years 1000 to
/// 9999.
std::string from_epoch(double seconds, const EpochOptions& options);

/// Converts a TIME, "-838:59:59.5", to seconds. Throws usage.argument for other texts.
double to_seconds(const std::string& text);

}  // namespace opshost::mysql
