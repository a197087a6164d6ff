#include "host/runtime/fiber/latch.hpp"

#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/stop.hpp"

namespace opshost::fiber {

void LatchWait::stop(StopReason reason) {
  if (reason == StopReason::deadline && !has_deadline_) return;
  stopped_ = reason;
  scheduler_.wake(*this);
}

int LatchWait::push_outcome(lua_State* state) {
  if (stopped_ != StopReason::none) return lua::push_stopped(state, *fiber, stopped_, what(), {});
  lua_pushboolean(state, 1);
  return 1;
}

void Latch::open(Scheduler& scheduler) {
  open_ = true;
  for (const auto& weak : waits_) {
    if (const auto wait = weak.lock()) scheduler.wake(*wait);
  }
  waits_.clear();
}

std::shared_ptr<LatchWait> Latch::wait(Scheduler& scheduler, std::string what, bool has_deadline) {
  auto wait = std::make_shared<LatchWait>(scheduler, std::move(what), has_deadline);
  waits_.push_back(wait);
  return wait;
}

}  // namespace opshost::fiber
