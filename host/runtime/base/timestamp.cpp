#include "host/runtime/base/timestamp.hpp"

#include <cstddef>
#include <ctime>

namespace opshost {

namespace {

/// Reads numbers of a fixed length and the characters between them.
class Digits {
 public:
  explicit Digits(std::string_view text) : rest_(text) {}

  int number(std::size_t length) {
    const auto digits = rest_.substr(0, length);
    rest_.remove_prefix(digits.size());
    if (digits.size() < length) failed_ = true;
    int value = 0;
    for (const char digit : digits) {
      if (digit < '0' || digit > '9') failed_ = true;
      value = value * 10 + (digit - '0');
    }
    return value;
  }
  bool skip(char expected) {
    if (rest_.empty() || rest_.front() != expected) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char expected) {
    if (!skip(expected)) failed_ = true;
  }
  /// The digits up to the next other character, as a fraction.
  double fraction() {
    double value = 0;
    for (double weight = 0.1; !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; weight /= 10) {
      value += weight * (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    return value;
  }
  [[nodiscard]] bool is_whole() const { return !failed_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

/// Seconds east of UTC.
int zone(Digits& digits) {
  if (digits.skip('Z')) return 0;
  const bool west = digits.skip('-');
  if (!west) digits.expect('+');
  const int hours = digits.number(2);
  digits.expect(':');
  const int east = hours * 3600 + digits.number(2) * 60;
  return west ? -east : east;
}

}  // namespace

std::optional<double> parse_timestamp(std::string_view text) {
  constexpr std::size_t kShortest = std::string_view("2026-03-01T05:02:11Z").size();
  if (text.size() < kShortest || text[4] != '-' || text[10] != 'T') return std::nullopt;
  Digits digits(text);
  std::tm parts{};
  parts.tm_year = digits.number(4) - 1900;
  digits.expect('-');
  parts.tm_mon = digits.number(2) - 1;
  digits.expect('-');
  parts.tm_mday = digits.number(2);
  digits.expect('T');
  parts.tm_hour = digits.number(2);
  digits.expect(':');
  parts.tm_min = digits.number(2);
  digits.expect(':');
  parts.tm_sec = digits.number(2);
  const double fraction = digits.skip('.') ? digits.fraction() : 0;
  const int east = zone(digits);
  const bool is_date = parts.tm_mon >= 0 && parts.tm_mon < 12 && parts.tm_mday >= 1 && parts.tm_mday <= 31;
  const bool is_time = parts.tm_hour < 24 && parts.tm_min < 60 && parts.tm_sec <= 60;
  if (!digits.is_whole() || !is_date || !is_time) return std::nullopt;
  return static_cast<double>(::timegm(&parts) - east) + fraction;
}

}  // namespace opshost
