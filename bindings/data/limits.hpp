#pragma once
// What bounds the time and memory of every parser of this binding: limits, and checks for Ctrl-C and deadlines.
#include <cstddef>
#include <exception>
#include <string>
#include <string_view>

namespace opshost::data {

/// The most lines, values, elements or words of one text.
inline constexpr std::size_t kMostParts = 1'000'000;

/// Throws Error data.limit for a text of more than 64 MiB.
void check_size(std::string_view text, const std::string& file);
/// The same, and for more than kMostParts lines.
void check_lines(std::string_view text, const std::string& file);

/// Not an Error, so that no handler of syntax errors takes it. interruptible.hpp turns it into the script's stop.
struct Interrupted : std::exception {};

/// Throws Interrupted if the script must stop and an InterruptScope exists. Cheap enough for inner loops.
void check_interrupt();

/// Exists while a caller is ready to catch Interrupted. Only on the Lua thread.
class InterruptScope {
 public:
  InterruptScope();
  InterruptScope(const InterruptScope&) = delete;
  InterruptScope& operator=(const InterruptScope&) = delete;
  ~InterruptScope();
};

}  // namespace opshost::data
