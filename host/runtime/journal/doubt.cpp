#include "host/runtime/journal/doubt.hpp"

#include <algorithm>

#include "host/runtime/journal/change_text.hpp"

namespace opshost::journal {

bool may_repeat(const History& history, const Step& step) {
  const auto changes = history.attempt_changes(step);
  return std::all_of(changes.begin(), changes.end(),
                     [](const Change* change) { return change->repeatable || !change->sent(); });
}

Verdict verdict_of(const History& history, const Step& step) {
  const auto runs_again = may_repeat(history, step) ? Verdict::run : Verdict::ask;
  // A step that a clean-up may have undone runs again instead of waiting for its goal.
  if (step.reopened || step.finished()) return runs_again;
  if (step.acted) return Verdict::verify;
  return runs_again;
}

const char* verdict_name(Verdict verdict) {
  switch (verdict) {
    case Verdict::run:
      return "run";
    case Verdict::verify:
      return "verify";
    case Verdict::ask:
      return "ask";
  }
  return "";
}

bool is_in_doubt(const History& history, const Step& step) {
  if (step.given_up) return step.reopened && history.changed(step);
  return !step.settled() && !may_repeat(history, step);
}

std::string changes_text(const History& history, const Step& step) {
  std::string text;
  for (const auto* change : history.attempt_changes(step)) text += "  " + change_text(*change) + "\n";
  return text;
}

}  // namespace opshost::journal
