#pragma once
// The loop: resumes fibers that are ready, fires timers, waits for I/O. One thread; Lua runs nowhere else.
#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_set>
#include <vector>

#include "host/runtime/fiber/asio.hpp"
#include "host/runtime/fiber/fiber.hpp"
#include "host/runtime/fiber/group.hpp"
#include "host/runtime/fiber/launcher.hpp"
#include "host/runtime/lua/script_runner.hpp"

namespace opshost::fiber {

/// Progress of the loop, read by the watchdog's thread.
struct Heartbeat {
  std::atomic<std::uint64_t> resumes{0};     ///< incremented at every resume of a fiber and every turn of the loop
  std::atomic<bool> in_script{false};        ///< Lua is running
  std::atomic<std::int64_t> deadline_ns{0};  ///< of the running fiber, steady clock; 0: none
  std::atomic<bool> watchdog_sleeps{false};  ///< the watchdog does not check until `wake_watchdog` is called
  std::function<void()> wake_watchdog;

  /// Only the loop's thread writes, so no atomic addition is needed.
  void beat() { resumes.store(resumes.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed); }

  /// The loop writes `in_script` and then reads `watchdog_sleeps`; the watchdog does it the other way round. With
  /// sequential consistency one of them sees the other's write, so no script runs unwatched.
  void enter_script() {
    beat();
    in_script.store(true);
    if (watchdog_sleeps.load() && watchdog_sleeps.exchange(false)) wake_watchdog();
  }
};

class Scheduler final : public lua::ScriptRunner {
 public:
  /// Pushes the arguments of the fiber's function on `thread` and returns their number.
  using Arguments = std::function<int(lua_State* thread)>;

  explicit Scheduler(lua_State* main);
  ~Scheduler();

  [[nodiscard]] lua_State* main() { return main_; }
  [[nodiscard]] asio::io_context& io() { return io_; }
  [[nodiscard]] Launcher& launcher() { return launcher_; }
  [[nodiscard]] TimerHeap& timers() { return timers_; }
  [[nodiscard]] Heartbeat& heartbeat() { return heartbeat_; }
  /// The fiber whose Lua code runs now; nullptr: none.
  [[nodiscard]] Fiber* current() { return current_; }
  /// The scope of the current fiber; nullptr: none, or no fiber.
  [[nodiscard]] const gate::Scope* current_scope() const {
    return current_ == nullptr ? nullptr : current_->scope.get();
  }

  [[nodiscard]] Running running() const override;
  [[nodiscard]] Verdict judge(StopReason requested) const override;
  void push_stop(lua_State* state, StopReason requested) const override;

  /// Starts a fiber with the function and arguments on top of `from`'s stack (popped). It belongs to `group` and
  /// inherits the deadline and scope of the current fiber. May raise a Lua error (memory).
  Fiber& spawn(Group* group, lua_State* from, int arguments);

  /// Runs the loop until `fiber` ended; its results, or its error, are then on its stack. True: it returned.
  bool run_until_ended(Fiber& fiber);
  /// Runs the loop until `done` returns true; checked after every event.
  void run_until(const std::function<bool()>& done);
  /// Calls `work` on the loop's thread when neither Lua code nor a handler is on its stack, so that it may run the loop
  /// itself.
  void at_rest(std::function<void()> work) { at_rest_.push_back(std::move(work)); }
  /// Ends the loop as soon as it gets control. Fibers are not unwound.
  void stop_now() { stopped_now_ = true; }
  /// Drops all fibers and their waiters. Call it before the VM is closed.
  void drop_fibers();
  [[nodiscard]] bool stopped_now() const { return stopped_now_; }
  /// Frees the Lua thread of a finished fiber.
  void discard(Fiber& fiber);

  /// Parks the current fiber on `waiter`. The caller must yield the park sentinel next. The waiter sets its own timer.
  void park(std::shared_ptr<Waiter> waiter);
  /// Ends the wait: the fiber of `waiter` continues in the next turn.
  void wake(Waiter& waiter);
  /// Queues a ready fiber that a hold had kept.
  void ready_again(Fiber& fiber) { ready_.push_back(&fiber); }
  /// Tells a fiber to stop; see Group::stop.
  void stop(Fiber& fiber, StopReason reason);
  /// The stops that `request` makes are gentle: they wait for fibers with `must_finish`, also in inner groups.
  void stop_gently(const std::function<void()>& request);
  /// Stops every fiber, after Ctrl-C. Changes in flight get `grace` to answer.
  void interrupt_all(Duration grace);
  /// True once interrupt_all was called.
  [[nodiscard]] bool interrupted() const { return interrupted_; }
  /// Ends the interruption: fibers started from now on are not stopped. Call it when all interrupted fibers have ended.
  void forget_interrupt() { interrupted_ = false; }

  /// Publishes the current fiber's deadline to the watchdog.
  void publish_deadline();

  /// The value that a parking coroutine yields. Scripts cannot create it.
  static void push_sentinel(lua_State* state);
  static bool is_sentinel(lua_State* state, int index);

  [[nodiscard]] std::size_t fiber_count() const { return fibers_.size(); }
  /// All fibers that have not ended, in no order.
  [[nodiscard]] const std::unordered_set<Fiber*>& fibers() const { return fibers_; }
  std::uint64_t next_id() { return ++last_id_; }

 private:
  friend class Group;
  class LateStop;

  void turn(const std::function<bool()>& done);
  void work_at_rest();
  void resume_ready();
  void resume(Fiber& fiber);
  int move_outcome(Fiber& fiber);
  void push_yield_error(Fiber& fiber);
  void ended(Fiber& fiber, bool returned);
  void wait_for_event();
  void set_alarm();
  void stop_late(const std::shared_ptr<Waiter>& waiter, Duration grace);

  lua_State* main_;
  TimerHeap timers_;  // before io_: operations that io_ still holds at its end have timers in it
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  asio::steady_timer wake_timer_;
  TimePoint wake_timer_at_ = kNoDeadline;
  TimePoint poll_at_{};
  Launcher launcher_{io_};
  Heartbeat heartbeat_;
  std::deque<std::function<void()>> at_rest_;
  std::deque<Fiber*> ready_;
  std::unordered_set<Fiber*> fibers_;
  std::vector<std::unique_ptr<LateStop>> late_stops_;
  Fiber* current_ = nullptr;
  bool stopped_now_ = false;
  bool interrupted_ = false;
  bool stops_gently_ = false;
  std::uint64_t last_id_ = 0;
};

/// `duration` from now; kNoDeadline if that is beyond the clock's range.
TimePoint from_now(Duration duration);
/// The earlier of `wanted` and the fiber's deadline.
TimePoint earlier_of(TimePoint wanted, const Fiber& fiber);
/// True if the fiber's own deadline has passed, not only the timeout of the wait.
bool deadline_passed(const Fiber& fiber, TimePoint now);

}  // namespace opshost::fiber
