#pragma once
// Fibers: concurrent parts of a script. Calls look synchronous; while one fiber waits, others run.
#include <cstdint>
#include <lua.hpp>
#include <memory>
#include <string>
#include <vector>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/fiber_pause.hpp"
#include "host/runtime/fiber/timer_heap.hpp"

namespace opshost::gate {
struct Scope;
}

namespace opshost::fiber {

class Fiber;
class Group;

/// One `ops.deadline` block, or the time limit of the run. Fibers started inside it share it.
struct DeadlineScope {
  TimePoint at;
  std::uint64_t id;
  Duration length;
  std::shared_ptr<const DeadlineScope> outer;

  /// The scope with the earliest end; on a tie the outermost.
  [[nodiscard]] static const DeadlineScope* earliest(const DeadlineScope* innermost);
};

/// The event that a parked fiber waits for. Its timer is the earlier of the wait's timeout and the fiber's deadline.
class Waiter : public Timer {
 public:
  /// Ends the wait, because the fiber must stop. Called at most once for each reason.
  virtual void stop(StopReason reason) = 0;
  /// True for a change in flight: it is not cancelled when a sibling fails, but ends or reaches its deadline.
  [[nodiscard]] virtual bool is_change() const { return false; }
  /// The name of the wait for messages: `local.run {"sleep", "5"}`.
  [[nodiscard]] virtual std::string what() const = 0;
  /// Pushes the outcome of the parked call: true and its results, or false and the error. Runs in a protected call.
  virtual int push_outcome(lua_State* state) = 0;
  /// True after a wake-up that came too early: the fiber parks again.
  [[nodiscard]] virtual bool waits_on() const { return false; }
  /// True if the outcome is only `true`, which needs no protected call.
  [[nodiscard]] virtual bool just_goes_on() const { return false; }

  Fiber* fiber = nullptr;
};

class Fiber {
 public:
  enum class State : std::uint8_t { ready, running, parked, ended };

  Fiber(lua_State* thread, int anchor, Group* group) : thread(thread), anchor(anchor), group(group) {}
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  /// True if the fiber must raise at its next wait: it was stopped and is not in a clean-up.
  [[nodiscard]] bool must_stop() const { return stop_reason != StopReason::none && shielded == 0; }

  lua_State* thread;  ///< the Lua coroutine; `anchor` in the registry keeps it from being collected
  int anchor;
  Group* group;  ///< the group it belongs to; nullptr only for the script's own fiber
  State state = State::ready;
  StopReason stop_reason = StopReason::none;
  bool must_finish = false;      ///< it is between two changes that belong together, so a gentle stop waits
  bool has_gentle_stop = false;  ///< it was told to stop gently, and not otherwise
  std::uint64_t id = 0;
  std::string begun_at;  ///< where its function begins, "script.lua:12"
  unsigned blocks =
      0;  ///< number of open deadlines, clean-ups and scopes; a coroutine must close them before it yields
  unsigned shielded = 0;  ///< number of clean-ups in progress; a stop waits for them
  std::vector<std::shared_ptr<const DeadlineScope>> set_aside;  ///< the deadlines that do not apply in a clean-up
  std::shared_ptr<Waiter> waiter;
  /// Calls of this fiber that wait for their callback to return, innermost last.
  std::vector<std::shared_ptr<Waiter>> in_callback;
  std::shared_ptr<const DeadlineScope> deadline;
  std::shared_ptr<const gate::Scope> scope;  ///< permissions for the gate; inherited by fibers it starts
  std::shared_ptr<FiberPause> hold;          ///< inherited like the scope; nullptr: none
  std::vector<std::shared_ptr<const gate::Scope>> outer_scopes;  ///< the scopes around `scope`, innermost last
  Fiber* next_sibling = nullptr;
  Fiber* previous_sibling = nullptr;
  bool returned =
      false;  ///< after the end: true if it returned (results on its stack), false if it raised (error on top)
};

}  // namespace opshost::fiber
