#pragma once
// Times that a script computes from its clock, such as os.time() + 3600. Lua cannot tell such a number from a constant,
// so a saved plan accepts both: the planned time itself, and the time with the same distance from the run's clock.
//
//   {"$timed": {"parts": ["--until=", ""], "between": [{"text": "1772341331", "from": 3599, "to": 3600}]}}
//
// `parts` are those of text_parts.hpp. An element of `between` is null for a value that only the run knows. `from` and
// `to` are the seconds after the last and the first reading of the plan's clock; `format` is that of os.date.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/value.hpp"

namespace opshost::gate {

inline constexpr std::string_view kTimedText = "$timed";

/// What a script has done with the clock in a plan (stdlib/internal/plan/clock.lua).
class PlanClock {
 public:
  /// `noted`: {first, last, dates = {{text, format, time}, ...}}; null if the script has not read the clock.
  explicit PlanClock(const Value& noted = {});

  [[nodiscard]] bool was_read() const { return first_ != 0; }

  struct Date {
    std::string text;
    Value form;  ///< for `between`
  };
  [[nodiscard]] const std::vector<Date>& dates() const { return dates_; }

  /// The form of digits that may be such a time, in seconds or a smaller unit; null: they are none. `is_private`: they
  /// may be a part of a secret, so only whole minutes from the clock count.
  [[nodiscard]] Value form_of_number(std::string_view digits, bool is_private) const;

 private:
  [[nodiscard]] ValueMap form_of(std::string_view text, std::int64_t time) const;

  std::int64_t first_ = 0;  ///< 0: the script has not read the clock
  std::int64_t last_ = 0;
  std::vector<Date> dates_;
};

/// Notes when the run began, in seconds since 1970: its facts may have any time since then. The earliest one counts.
void note_start_of_run(std::int64_t time);

/// True if the text is the one of the content of a kTimedText.
bool fits_timed(const Value& timed, std::string_view text);

/// "<1772341331 or now + 1h>" for an element of `between`.
std::string shown_time(const Value& between);

}  // namespace opshost::gate
