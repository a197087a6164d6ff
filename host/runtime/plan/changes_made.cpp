#include "host/runtime/plan/changes_made.hpp"

#include <utility>

namespace opshost::gate {

void ChangesMade::add(std::vector<std::size_t> before, bool puts_back) {
  joins_.push_back({.changes = std::move(before)});
  changes_.push_back({.join = joins_.size() - 1, .puts_back = puts_back});
}

void ChangesMade::add_beside(std::size_t other, bool puts_back) {
  changes_.push_back({.join = changes_[other].join, .puts_back = puts_back});
}

void ChangesMade::make(std::size_t change) {
  changes_[change].is_made = true;
  if (!is_outdated_) pass_what_is_before(change);
}

void ChangesMade::forget(std::size_t change) {
  if (!changes_[change].is_made) return;
  changes_[change].is_made = false;
  is_outdated_ = true;
  ++forgotten_;
}

bool ChangesMade::is_late(std::size_t change) {
  if (is_outdated_) {
    for (auto& known : changes_) known.is_late = false;
    for (auto& join : joins_) join.is_passed = false;
    for (std::size_t i = 0; i < changes_.size(); ++i) {
      if (changes_[i].is_made) pass_what_is_before(i);
    }
    is_outdated_ = false;
  }
  return changes_[change].is_late && !changes_[change].puts_back;
}

std::optional<std::size_t> ChangesMade::find_open_before(std::size_t change,
                                                         const std::function<bool(std::size_t)>& is_open) {
  std::vector<std::size_t> seen;
  const auto look_at = [&](std::size_t join) {
    if (!std::exchange(joins_[join].is_over, true)) seen.push_back(join);
  };
  if (!changes_[change].puts_back) look_at(changes_[change].join);
  for (std::size_t i = 0; i < seen.size(); ++i) {
    for (const auto before : joins_[seen[i]].changes) {
      if (is_open(before)) {
        for (const auto join : seen) joins_[join].is_over = false;
        return before;
      }
      look_at(changes_[before].join);
    }
  }
  return std::nullopt;
}

/// Each join is passed once, so that all changes of a run take no longer than the plan has lines.
void ChangesMade::pass_what_is_before(std::size_t change) {
  if (changes_[change].puts_back) return;
  std::vector<std::size_t> next{changes_[change].join};
  while (!next.empty()) {
    auto& join = joins_[next.back()];
    next.pop_back();
    if (std::exchange(join.is_passed, true)) continue;
    for (const auto before : join.changes) {
      changes_[before].is_late = true;
      next.push_back(changes_[before].join);
    }
  }
}

}  // namespace opshost::gate
