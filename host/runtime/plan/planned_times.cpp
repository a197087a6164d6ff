#include "host/runtime/plan/planned_times.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>

#include "host/runtime/base/time.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/plan/text_parts.hpp"

namespace opshost::gate {

namespace {

constexpr std::int64_t kMinute = 60;
constexpr std::int64_t kYear = std::int64_t{366} * 24 * 60 * kMinute;
/// A number that is further from the clock is no time.
constexpr std::int64_t kFarthestTime = 11 * kYear;
constexpr std::size_t kDigitsOfSeconds = 10;
/// Names of months and days differ in length.
constexpr std::size_t kMostOtherLength = 12;

std::int64_t seconds_field(const Value& value, std::string_view name) {
  const auto* field = value.field(name);
  if (field == nullptr) return 0;
  if (const auto* whole = field->get_if<std::int64_t>()) return *whole;
  const auto* number = field->get_if<double>();
  return number != nullptr && *number > -1e15 && *number < 1e15 ? static_cast<std::int64_t>(*number) : 0;
}

/// `from` or `to`, which somebody else has written.
std::int64_t distance_field(const Value& between, std::string_view name) {
  return std::clamp(seconds_field(between, name), -kFarthestTime, kFarthestTime);
}

std::int64_t seconds_now() { return std::chrono::system_clock::to_time_t(script_date()); }

std::optional<std::int64_t>& start_of_run() {
  static std::optional<std::int64_t> start;
  return start;
}

/// Of seconds, or of milli-, micro- or nanoseconds without a fraction.
std::optional<std::int64_t> seconds_in(std::string_view digits) {
  constexpr std::size_t kMostZeros = 9;
  if (digits.size() < kDigitsOfSeconds) return std::nullopt;
  const auto zeros = digits.substr(kDigitsOfSeconds);
  if (zeros.size() % 3 != 0 || zeros.size() > kMostZeros || zeros.find_first_not_of('0') != std::string_view::npos)
    return std::nullopt;
  std::int64_t seconds = 0;
  const auto* end = digits.data() + kDigitsOfSeconds;
  return std::from_chars(digits.data(), end, seconds).ptr == end ? std::optional(seconds) : std::nullopt;
}

/// As os.date.
bool is_date_of(std::string_view text, const std::string& format, std::time_t time) {
  const bool is_utc = format.starts_with('!');
  std::tm parts{};
  if ((is_utc ? ::gmtime_r(&time, &parts) : ::localtime_r(&time, &parts)) == nullptr) return false;
  std::array<char, 256> buffer{};
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"  // the format is the script's, and has no arguments
  const auto size = std::strftime(buffer.data(), buffer.size(), format.c_str() + (is_utc ? 1 : 0), &parts);
#pragma GCC diagnostic pop
  return text == std::string_view(buffer.data(), size);
}

bool is_planned_time(const Value& between, std::string_view text) {
  const auto planned = text_field(between, "text");
  if (text == planned) return true;
  const auto now = seconds_now();
  // The script may have read its clock just before the start was noted.
  constexpr std::int64_t kBeforeStart = 2;
  const auto earliest = std::min(start_of_run().value_or(now), now) - kBeforeStart + distance_field(between, "from");
  const auto latest = now + distance_field(between, "to");
  const auto format = text_field(between, "format");
  if (format.empty()) {
    const auto seconds = seconds_in(text);
    return text.size() == planned.size() && seconds && *seconds >= earliest && *seconds <= latest;
  }
  // From both ends: the time is usually a new one, or that of an early fact.
  for (auto low = earliest, high = latest; low <= high; ++low, --high) {
    if (is_date_of(text, format, high) || is_date_of(text, format, low)) return true;
  }
  return false;
}

/// The text begins with parts[index].
bool fits_from(std::string_view text, const ValueList& parts, const ValueList& between, std::size_t index) {
  const auto size = size_of_part_at_start(text, parts[index]);
  if (!size) return false;
  text.remove_prefix(*size);
  if (index == between.size()) return text.empty();
  const auto& gap = between[index];
  const auto planned = text_field(gap, "text").size();
  if (!gap.is_null() && planned <= text.size() && fits_from(text.substr(planned), parts, between, index + 1))
    return is_planned_time(gap, text.substr(0, planned));
  const auto shortest = gap.is_null() ? 0 : planned - std::min(planned, kMostOtherLength);
  const auto longest = gap.is_null() ? text.size() : std::min(text.size(), planned + kMostOtherLength);
  for (auto length = shortest; length <= longest; ++length) {
    if (!gap.is_null() && length == planned) continue;
    if (fits_from(text.substr(length), parts, between, index + 1) &&
        (gap.is_null() || is_planned_time(gap, text.substr(0, length)))) {
      return true;
    }
  }
  return false;
}

}  // namespace

PlanClock::PlanClock(const Value& noted) : first_(seconds_field(noted, "first")), last_(seconds_field(noted, "last")) {
  const auto* dates = noted.field("dates") == nullptr ? nullptr : noted.field("dates")->get_if<ValueList>();
  if (first_ == 0 || dates == nullptr) return;
  for (const auto& date : *dates) {
    const auto text = text_field(date, "text");
    const auto time = seconds_field(date, "time");
    if (text.empty() || std::abs(time - first_) > kFarthestTime) continue;
    auto form = form_of(text, time);
    form.emplace_back("format", text_field(date, "format"));
    dates_.push_back({.text = text, .form = std::move(form)});
  }
}

ValueMap PlanClock::form_of(std::string_view text, std::int64_t time) const {
  return {{"text", std::string(text)}, {"from", time - last_}, {"to", time - first_}};
}

Value PlanClock::form_of_number(std::string_view digits, bool is_private) const {
  const auto time = first_ == 0 ? std::nullopt : seconds_in(digits);
  if (!time || std::abs(*time - first_) > kFarthestTime) return {};
  const auto after_minute = (((*time - first_) % kMinute) + kMinute) % kMinute;
  return is_private && after_minute > last_ - first_ ? Value() : Value(form_of(digits, *time));
}

void note_start_of_run(std::int64_t time) { start_of_run() = std::min(start_of_run().value_or(time), time); }

bool fits_timed(const Value& timed, std::string_view text) {
  const auto* parts = timed.field("parts") == nullptr ? nullptr : timed.field("parts")->get_if<ValueList>();
  const auto* between = timed.field("between") == nullptr ? nullptr : timed.field("between")->get_if<ValueList>();
  return parts != nullptr && between != nullptr && parts->size() == between->size() + 1 &&
         fits_from(text, *parts, *between, 0);
}

std::string shown_time(const Value& between) {
  if (between.is_null()) return "<...>";
  const auto from = distance_field(between, "from");
  const auto to = distance_field(between, "to");
  // The script has probably added whole minutes.
  const auto minutes = to - (((to % kMinute) + kMinute) % kMinute);
  const auto distance = minutes >= from ? minutes : to;
  const auto added = (distance < 0 ? " - " : " + ") + format_duration(std::chrono::seconds(std::abs(distance)));
  return "<" + text_field(between, "text") + " or now" + (distance == 0 ? "" : added) + ">";
}

}  // namespace opshost::gate
