#include "host/runtime/base/timestamp.hpp"

#include <charconv>
#include <ctime>
#include <string>

namespace opshost {

std::optional<double> parse_timestamp(std::string_view text) {
  constexpr std::size_t kClock = std::string_view("2026-03-01T05:02:11").size();
  constexpr std::size_t kOffset = std::string_view("+08:00").size();
  // strptime would skip blanks, and accept numbers without their leading zeros.
  if (text.size() <= kClock || text[10] != 'T' ||
      text.find_first_not_of("0123456789-:T.Z+") != std::string_view::npos) {
    return std::nullopt;
  }
  const std::string whole(text);
  const char* const end = whole.data() + whole.size();
  std::tm parts{};
  const char* zone = ::strptime(whole.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (zone != whole.data() + kClock || parts.tm_sec > 60) return std::nullopt;
  double fraction = 0;
  if (*zone == '.') zone = std::from_chars(zone, end, fraction).ptr;
  if ((*zone != 'Z' && end - zone != kOffset) || ::strptime(zone, "%z", &parts) != end) return std::nullopt;
  const auto east = parts.tm_gmtoff;  // timegm resets it
  return static_cast<double>(::timegm(&parts) - east) + fraction;
}

}  // namespace opshost
