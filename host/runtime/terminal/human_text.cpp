#include "host/runtime/terminal/human_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <ctime>

namespace opshost {

namespace {

/// `value` with `digits` behind the point, without zeros at the end.
std::string rounded(double value, int digits) {
  std::array<char, 32> buffer{};
  const auto written =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::fixed, digits);
  std::string text(buffer.data(), written.ptr);
  if (digits > 0) {
    text.erase(text.find_last_not_of('0') + 1);
    if (text.back() == '.') text.pop_back();
  }
  return text;
}

/// "+08", "-03:30", "Z".
std::string difference_to_utc(long seconds) {
  if (seconds == 0) return "Z";
  const auto two_digits = [](long number) { return (number < 10 ? "0" : "") + std::to_string(number); };
  const long minutes = std::labs(seconds) / 60;
  std::string text = (seconds < 0 ? "-" : "+") + two_digits(minutes / 60);
  if (minutes % 60 != 0) text += ":" + two_digits(minutes % 60);
  return text;
}

}  // namespace

std::string humanize_size(std::uint64_t bytes) {
  constexpr std::array<const char*, 7> kUnits{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  auto amount = static_cast<double>(bytes);
  std::size_t unit = 0;
  // 1023.5 is rounded to 1024, which is one of the next unit.
  for (; amount >= 1023.5 && unit + 1 < kUnits.size(); ++unit) amount /= 1024;
  const int digits = unit == 0 || amount >= 99.95 ? 0 : amount >= 9.995 ? 1 : 2;
  return rounded(amount, digits) + kUnits[unit];
}

std::optional<std::string> humanize_time(double seconds) {
  constexpr double kYear9999 = 253402300800.0;
  if (!(seconds >= -kYear9999 && seconds < kYear9999)) return std::nullopt;
  const auto whole = static_cast<std::time_t>(std::floor(seconds));
  std::tm parts{};
  if (::localtime_r(&whole, &parts) == nullptr) return std::nullopt;
  std::array<char, 32> text{};
  const auto length = std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S", &parts);
  return std::string(text.data(), length) + difference_to_utc(parts.tm_gmtoff);
}

}  // namespace opshost
