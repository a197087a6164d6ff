#include "host/runtime/journal/doubt.hpp"

#include <algorithm>

namespace opshost::journal {

bool may_repeat(const History& history, const Step& step) {
  return std::ranges::all_of(history.attempt_changes(step),
                             [](const Change* change) { return change->repeatable || !change->sent(); });
}

std::string verdict_of(const History& history, const Step& step) {
  // A step that a clean-up may have undone runs again instead of waiting for its goal.
  if (step.acted && !step.reopened && !step.finished()) return "verify";
  return may_repeat(history, step) ? "run" : "ask";
}

bool is_in_doubt(const History& history, const Step& step) {
  if (step.given_up) return step.reopened && history.changed(step);
  return !step.settled() && !may_repeat(history, step);
}

}  // namespace opshost::journal
