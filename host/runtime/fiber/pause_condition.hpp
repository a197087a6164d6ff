#pragma once
// The condition of a FiberPause: may the resource that the fibers rely on be lost, such as a lock whose session may
// have expired?

namespace opshost::fiber {

class PauseCondition {
 public:
  PauseCondition() = default;
  PauseCondition(const PauseCondition&) = delete;
  PauseCondition& operator=(const PauseCondition&) = delete;
  virtual ~PauseCondition() = default;

  /// Called before each resume of a fiber, so it must be fast and must not throw. True: the fiber pauses until the hold
  /// is set to off. The lease notifies its owner of the doubt, and the owner sets the hold.
  virtual bool in_doubt() = 0;
};

}  // namespace opshost::fiber
