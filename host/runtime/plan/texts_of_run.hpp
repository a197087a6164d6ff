#pragma once
// Texts of a plan that its run replaces by others: the result of a change before, the name of a temporary file.
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/plan/planned_times.hpp"

namespace opshost::gate {

/// False for a text that others may have by accident: a port, a pid, a version.
bool is_distinct(const std::string& text);

class TextsOfRun {
 public:
  /// `unknowns`: names of unknown values, which a text has as "<name>". `differing`: distinct texts, as the plan has
  /// them.
  TextsOfRun(const std::vector<std::string>& unknowns, const std::vector<std::string>& differing,
             PlanClock clock = PlanClock());

  struct Found {
    std::vector<std::string> parts{};  ///< what stands around them; a single one: there are none
    std::vector<std::string> names{};
    ValueList between{};  ///< the times between the parts; null for one of `names`
  };
  /// `whole`: further texts, of which the text is one or has none.
  [[nodiscard]] Found find_in(std::string_view text, const std::vector<std::string>& whole = {}) const;
  /// The same with the times of planned_times.hpp; nullopt: the text has none. `is_private`: it may be a secret.
  [[nodiscard]] std::optional<Found> find_with_times(std::string_view text, bool is_private) const;
  [[nodiscard]] const PlanClock& clock() const { return clock_; }

 private:
  struct Mark {
    std::string text;
    std::string name;
  };
  [[nodiscard]] const Mark* mark_at(std::string_view text) const;

  [[nodiscard]] std::pair<std::size_t, Value> time_at(std::string_view text, std::size_t at, bool is_private) const;

  PlanClock clock_;
  std::vector<Mark> marks_;  ///< sorted by their texts
  std::string beginnings_;   ///< the first character of each
};

}  // namespace opshost::gate
