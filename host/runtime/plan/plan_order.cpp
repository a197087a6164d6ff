#include "host/runtime/plan/plan_order.hpp"

#include <algorithm>
#include <utility>

namespace opshost::gate {

namespace {

ChangeNumbers shared_numbers(std::vector<std::size_t> numbers) {
  return std::make_shared<const std::vector<std::size_t>>(std::move(numbers));
}

}  // namespace

std::size_t PlanOrder::fork() {
  forks_.emplace_back();
  return forks_.size() - 1;
}

void PlanOrder::begin_branch(std::size_t fork) {
  if (fork < forks_.size()) forks_[fork].outside.push_back(last_);
}

void PlanOrder::end_branch(std::size_t fork) {
  if (fork >= forks_.size() || forks_[fork].outside.empty()) return;
  auto& [outside, ended] = forks_[fork];
  const auto before = std::move(outside.back());
  outside.pop_back();
  // A branch without a change leaves the list of before.
  const auto own = std::exchange(last_, before);
  if (own == before) return;
  for (const auto change : *own) {
    if (std::find(before->begin(), before->end(), change) == before->end()) ended.push_back(change);
  }
}

void PlanOrder::join(std::size_t fork) {
  if (fork >= forks_.size()) return;
  // Branches without a change leave the order as it was.
  if (!forks_[fork].ended.empty()) last_ = shared_numbers(std::move(forks_[fork].ended));
  forks_.resize(fork);
}

ChangeNumbers PlanOrder::add(std::size_t change) { return std::exchange(last_, shared_numbers({change})); }

}  // namespace opshost::gate
