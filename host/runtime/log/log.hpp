#pragma once
// The log: text on stderr, JSON lines in a file. Secrets are blanked in both.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace opshost {

enum class Level : std::uint8_t { debug, info, warn, error };

/// Fields of a message: {{"host", "web-1"}, {"took", "1.25s"}}.
using LogFields = std::vector<std::pair<std::string_view, std::string>>;

/// Sets the lowest level for stderr. Colours are used on terminals (base/color.hpp). Default: warnings and errors.
void log_to_stderr(Level least);

/// Appends every message as a line of JSON to `path`, created with mode 0600. Throws Error("log.not_writable").
void log_to_file(const std::string& path, Level least = Level::debug);

/// Adds the run's id to every further line of the file.
void log_for_run(const std::string& run);

/// Thread-safe. Never throws, and waits only for the write itself. If a write fails (a full disk, a closed stderr), the
/// line is lost and the run continues.
void log(Level level, std::string_view text, const LogFields& fields = {}) noexcept;

/// Logs to the file only: for messages that the user has already seen.
void log_in_file(Level level, std::string_view text, const LogFields& fields = {}) noexcept;

/// False if log() would drop a message of this level. Check it before building an expensive text.
bool is_logged(Level level) noexcept;

}  // namespace opshost
