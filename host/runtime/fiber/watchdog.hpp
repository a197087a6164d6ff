#pragma once
// A thread that can stop a script which never waits. It handles all signals, enforces deadlines while Lua spins, and
// ends the process if the loop does not react to a second Ctrl-C.
#include <signal.h>
#include <time.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

#include "host/runtime/fiber/scheduler.hpp"

namespace opshost::fiber {

class Watchdog {
 public:
  /// Blocks SIGINT, SIGTERM and SIGHUP in the calling thread and in all threads it starts later, except ignored
  /// signals. Create it before any other thread. Child processes inherit the mask and must unblock the signals (see
  /// bindings/local).
  explicit Watchdog(Scheduler& scheduler);
  /// Restores the signal mask; call it on the thread that created the watchdog. A signal that arrived too late to be
  /// handled then has its default effect, unless the run was already interrupted.
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  /// The signal that interrupted the run (SIGINT, SIGTERM, SIGHUP), or 0.
  [[nodiscard]] int interrupted_by() const { return signal_.load(); }
  /// Resets the interruption, so that the session continues and the next Ctrl-C counts as the first. False, without a
  /// reset: no signal, more than one, or another than SIGINT. On the loop's thread.
  bool forget_interrupt();
  /// Until the next call, Ctrl-C calls `react` on the loop's thread and does not interrupt the run: for a prompt in the
  /// middle of it. If the loop does not get there, the next Ctrl-C interrupts. nullptr: as before.
  void on_interrupt(std::function<void()> react);
  /// At the prompt no script runs, so Ctrl-C does not announce that changes are awaited.
  void set_at_prompt(bool at_prompt) { at_prompt_.store(at_prompt); }

  /// How long changes in flight may take to answer after the first Ctrl-C.
  static constexpr Duration kInterruptGrace = std::chrono::seconds(10);

 private:
  void wake();
  int wait_for_signal();
  void watch();
  void on_signal(int number);
  bool is_reacted_to(int number);
  void look_at_script();
  void end_process_unless_answered();

  Scheduler& scheduler_;
  sigset_t watched_;
  sigset_t mask_before_{};
  std::atomic<bool> ending_{false};
  std::mutex asking_;  ///< held while a stop is requested, so that none is requested after forget_interrupt()
  std::atomic<int> signal_{0};
  std::atomic<bool> at_prompt_{false};
  std::function<void()> react_;  ///< guarded by asking_
  bool reacting_ = false;        ///< guarded by asking_: `react_` was asked for and did not run yet
  std::atomic<std::uint64_t> answered_{0};
  std::uint64_t asked_ = 0;
  std::uint64_t forgotten_ = 0;  ///< value of asked_ at the last forget_interrupt()
  TimePoint kill_at_ = kNoDeadline;
  std::uint64_t resumes_seen_ = 0;
  clockid_t loop_clock_ = CLOCK_MONOTONIC;  ///< CPU time of the loop's thread
  Duration running_since_{};                ///< by loop_clock_
  std::thread thread_;
};

}  // namespace opshost::fiber
