#include "host/runtime/fiber/group.hpp"

#include <vector>

#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/stop.hpp"

namespace opshost::fiber {

Group::~Group() {
  for (Fiber* fiber = first_; fiber != nullptr; fiber = fiber->next_sibling) fiber->group = nullptr;
}

void Group::add(Fiber& fiber) {
  fiber.next_sibling = first_;
  if (first_ != nullptr) first_->previous_sibling = &fiber;
  first_ = &fiber;
  ++running_;
}

void Group::remove(Fiber& fiber) {
  if (fiber.previous_sibling != nullptr) fiber.previous_sibling->next_sibling = fiber.next_sibling;
  if (fiber.next_sibling != nullptr) fiber.next_sibling->previous_sibling = fiber.previous_sibling;
  if (first_ == &fiber) first_ = fiber.next_sibling;
  --running_;
  fiber.group = nullptr;
  if (join_ != nullptr && running_ <= join_until_) scheduler_.wake(*join_);
}

void Group::stop(StopReason reason) {
  std::vector<Fiber*> fibers;
  for (Fiber* fiber = first_; fiber != nullptr; fiber = fiber->next_sibling) fibers.push_back(fiber);
  for (Fiber* fiber : fibers) scheduler_.stop(*fiber, reason);
}

GroupJoin::GroupJoin(Group& group, std::size_t until) : group_(group) {
  group_.join_ = this;
  group_.join_until_ = until;
}

GroupJoin::~GroupJoin() {
  if (group_.join_ == this) group_.join_ = nullptr;
}

// Stops the fibers of the group and keeps waiting: a group never ends before its fibers.
void GroupJoin::stop(StopReason reason) {
  if (stopped_ == StopReason::none) {
    stopped_ = reason;
  }
  group_.join_until_ = 0;
  group_.stop(reason);
}

// While a person is asked, the deadline does not count. It is moved after the answer, see deadline_moved().
void GroupJoin::expired() {
  if (!is_for_person()) stop(StopReason::deadline);
}

bool GroupJoin::is_for_person() const {
  for (const Fiber* member = group_.first_; member != nullptr; member = member->next_sibling) {
    const auto* wait = dynamic_cast<const PersonWait*>(member->waiter.get());
    if (wait != nullptr && wait->is_for_person()) return true;
  }
  return false;
}

void GroupJoin::deadline_moved() {
  if (stopped_ == StopReason::none) group_.scheduler_.timers().set(*this, earlier_of(kNoDeadline, *fiber));
}

std::string GroupJoin::what() const {
  const auto fibers = group_.running();
  return "a group with " + std::to_string(fibers) + (fibers == 1 ? " running fiber" : " running fibers");
}

int GroupJoin::push_outcome(lua_State* state) {
  // The caller knows the items, and adds them to the message.
  if (stopped_ != StopReason::none) return lua::push_stopped(state, *fiber, stopped_, {}, {});
  lua_pushboolean(state, 1);
  return 1;
}

void Sleep::stop(StopReason reason) {
  stopped_ = reason;
  scheduler_.wake(*this);
}

void Sleep::expired() {
  if (earlier_of(until_, *fiber) < until_) stopped_ = StopReason::deadline;
  scheduler_.wake(*this);
}

int Sleep::push_outcome(lua_State* state) {
  if (stopped_ != StopReason::none) return lua::push_stopped(state, *fiber, stopped_, what(), {});
  lua_pushboolean(state, 1);
  return 1;
}

}  // namespace opshost::fiber
