#pragma once
// Pauses fibers. Used for locks: while the lock may be lost, fibers that rely on it do not continue.
#include <memory>
#include <vector>

namespace opshost::fiber {

class Fiber;
class PauseCondition;
class Scheduler;

/// Shared by the fibers started under it. A paused fiber continues where it was; the wait it was in, or its deadline,
/// may have ended meanwhile.
class FiberPause {
 public:
  /// `outer`: the hold around this one; nullptr: none. `lease`: while it is in doubt, the fibers pause even if the hold
  /// is off. This covers a process that was suspended (SIGSTOP) and wakes up with any fiber first.
  explicit FiberPause(std::shared_ptr<FiberPause> outer, std::shared_ptr<PauseCondition> lease = nullptr)
      : outer_(std::move(outer)), lease_(std::move(lease)) {}

  [[nodiscard]] bool is_on() const { return on_; }
  void set(bool on, Scheduler& scheduler);
  /// True: a hold of the chain is on and now keeps this ready fiber.
  static bool keeps(FiberPause* innermost, Fiber& fiber);
  /// Releases a fiber that was stopped, so that it can raise the error.
  static void let_go(FiberPause* innermost, Fiber& fiber, Scheduler& scheduler);

 private:
  [[nodiscard]] bool keeps_now() const;

  std::shared_ptr<FiberPause> outer_;
  std::shared_ptr<PauseCondition> lease_;
  bool on_ = false;
  std::vector<Fiber*> kept_;
};

}  // namespace opshost::fiber
