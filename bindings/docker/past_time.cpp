#include "bindings/docker/past_time.hpp"

#include <chrono>

#include "host/runtime/base/error.hpp"

namespace opshost::docker {

std::int64_t past_time(const char* option, Duration given) {
  // September 2001, or an age of 31 years.
  constexpr std::chrono::seconds kFirstTime{1'000'000'000};
  constexpr std::chrono::hours kMostAhead{24};
  const Duration now = std::chrono::system_clock::now().time_since_epoch();
  if (given < kFirstTime) return (now - given).count();
  if (given <= now + kMostAhead) return given.count();
  throw Error("usage.argument",
              std::string("`") + option +
                  "` is a time more than a day in the future; give an age such as \"10m\", or seconds "
                  "since 1970");
}

std::string time_parameter(std::int64_t nanoseconds) {
  std::string fraction = std::to_string(nanoseconds % 1'000'000'000);
  fraction.insert(0, 9 - fraction.size(), '0');
  return std::to_string(nanoseconds / 1'000'000'000) + "." + fraction;
}

}  // namespace opshost::docker
