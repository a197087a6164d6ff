#include "host/runtime/fiber/fiber_pause.hpp"

#include <utility>

#include "host/runtime/fiber/pause_condition.hpp"
#include "host/runtime/fiber/scheduler.hpp"

namespace opshost::fiber {

void FiberPause::set(bool on, Scheduler& scheduler) {
  on_ = on;
  if (on) return;
  for (Fiber* fiber : std::exchange(kept_, {})) scheduler.ready_again(*fiber);
}

bool FiberPause::keeps_now() const { return on_ || (lease_ && lease_->in_doubt()); }

// A stopped fiber is not kept, because it must raise and clean up.
bool FiberPause::keeps(FiberPause* innermost, Fiber& fiber) {
  if (fiber.stop_reason != StopReason::none) return false;
  for (FiberPause* hold = innermost; hold != nullptr; hold = hold->outer_.get()) {
    if (!hold->keeps_now()) continue;
    hold->kept_.push_back(&fiber);
    return true;
  }
  return false;
}

void FiberPause::let_go(FiberPause* innermost, Fiber& fiber, Scheduler& scheduler) {
  for (FiberPause* hold = innermost; hold != nullptr; hold = hold->outer_.get()) {
    if (std::erase(hold->kept_, &fiber) > 0) scheduler.ready_again(fiber);
  }
}

}  // namespace opshost::fiber
