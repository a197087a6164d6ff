#include "host/runtime/fiber/scheduler.hpp"

#include <algorithm>

#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::fiber {

namespace {
// Its address is the sentinel.
char park_sentinel;

/// Maximum time between two polls of I/O while fibers are ready.
constexpr auto kLookAtEventsEvery = std::chrono::microseconds(50);
/// Maximum time, plus one handler, that ready fibers wait while many events are handled: fifty hosts in the middle of
/// their key exchange.
constexpr auto kEventsBetweenFibers = std::chrono::milliseconds(1);

void handle_events(asio::io_context& io) {
  const auto enough = Clock::now() + kEventsBetweenFibers;
  while (io.poll_one() > 0 && Clock::now() < enough) {
  }
}

}  // namespace

/// Ends a change that did not answer within the grace period after an interruption.
class Scheduler::LateStop final : public Timer {
 public:
  LateStop(const std::shared_ptr<Waiter>& waiter, StopReason reason) : waiter_(waiter), reason_(reason) {}

 protected:
  void expired() override {
    if (auto waiter = waiter_.lock()) waiter->stop(reason_);
  }

 private:
  std::weak_ptr<Waiter> waiter_;
  StopReason reason_;
};

const DeadlineScope* DeadlineScope::earliest(const DeadlineScope* innermost) {
  const DeadlineScope* earliest = innermost;
  for (const auto* scope = innermost; scope != nullptr; scope = scope->outer.get()) {
    if (scope->at <= earliest->at) earliest = scope;
  }
  return earliest;
}

TimePoint from_now(Duration duration) {
  const auto now = script_now();
  return duration > kNoDeadline - now ? kNoDeadline : now + duration;
}

TimePoint earlier_of(TimePoint wanted, const Fiber& fiber) {
  const auto* scope = DeadlineScope::earliest(fiber.deadline.get());
  return scope == nullptr ? wanted : std::min(wanted, scope->at);
}

bool deadline_passed(const Fiber& fiber, TimePoint now) {
  const auto* scope = DeadlineScope::earliest(fiber.deadline.get());
  return scope != nullptr && scope->at <= now;
}

Scheduler::Scheduler(lua_State* main) : main_(main), work_(asio::make_work_guard(io_)), wake_timer_(io_) {}

Scheduler::~Scheduler() { drop_fibers(); }

void Scheduler::drop_fibers() {
  ready_.clear();
  late_stops_.clear();
  for (Fiber* fiber : std::exchange(fibers_, {})) {
    if (fiber->group != nullptr) fiber->group->remove(*fiber);
    delete fiber;
  }
  ready_.clear();
}

void Scheduler::push_sentinel(lua_State* state) { lua_pushlightuserdata(state, &park_sentinel); }

bool Scheduler::is_sentinel(lua_State* state, int index) {
  return lua_type(state, index) == LUA_TLIGHTUSERDATA && lua_touserdata(state, index) == &park_sentinel;
}

Scheduler::Running Scheduler::running() const {
  return current_ == nullptr ? Running{} : Running{.thread = current_->thread, .begun_at = current_->begun_at};
}

Scheduler::Verdict Scheduler::judge(StopReason requested) const {
  // Clean-ups and code outside of fibers are not stopped.
  if (current_ == nullptr || current_->shielded > 0) return Verdict::later;
  if (current_->stop_reason != StopReason::none) return Verdict::stop;
  // The request may be outdated: another fiber may run now, or the deadline's block has ended.
  if (requested == StopReason::deadline) {
    return deadline_passed(*current_, script_now()) ? Verdict::stop : Verdict::none;
  }
  // The loop has already stopped every fiber; those started since belong to clean-ups.
  return interrupted_ ? Verdict::none : Verdict::stop;
}

void Scheduler::push_stop(lua_State* state, StopReason requested) const {
  const auto reason = current_->stop_reason == StopReason::none ? requested : current_->stop_reason;
  lua::push_stopped(state, *current_, reason, {}, {});
  lua::locate_error(state);
}

Fiber& Scheduler::spawn(Group* group, lua_State* from, int arguments) {
  lua_State* thread = lua_newthread(from);
  const int anchor = luaL_ref(from, LUA_REGISTRYINDEX);
  lua_xmove(from, thread, arguments + 1);
  auto fiber = std::make_unique<Fiber>(thread, anchor, group);
  fiber->id = next_id();
  if (current_ != nullptr) {
    fiber->deadline = current_->deadline;
    fiber->scope = current_->scope;
    fiber->hold = current_->hold;
  }
  if (group != nullptr) group->add(*fiber);
  fibers_.insert(fiber.get());
  ready_.push_back(fiber.get());
  return *fiber.release();
}

void Scheduler::discard(Fiber& fiber) {
  luaL_unref(main_, LUA_REGISTRYINDEX, fiber.anchor);
  if (fiber.group != nullptr) fiber.group->remove(fiber);
  fibers_.erase(&fiber);
  delete &fiber;
}

bool Scheduler::run_until_ended(Fiber& fiber) {
  run_until([&fiber] { return fiber.state == Fiber::State::ended; });
  return fiber.returned;
}

void Scheduler::run_until(const std::function<bool()>& done) {
  while (!stopped_now_ && !done()) {
    turn(done);
    work_at_rest();
  }
}

void Scheduler::work_at_rest() {
  while (!at_rest_.empty() && !stopped_now_) {
    const auto work = std::move(at_rest_.front());
    at_rest_.pop_front();
    work();
  }
}

void Scheduler::turn(const std::function<bool()>& done) {
  heartbeat_.beat();
  resume_ready();
  if (stopped_now_ || !at_rest_.empty() || done()) return;
  const auto now = script_now();
  timers_.fire(now);
  if (ready_.empty()) {
    wait_for_event();
  } else if (now >= poll_at_) {
    // Polling is a system call, so do not poll after every resume: fibers that only wake one another would be slow.
    handle_events(io_);
    poll_at_ = now + kLookAtEventsEvery;
  }
}

void Scheduler::wait_for_event() {
  if (virtual_clock && timers_.next() != kNoDeadline) {
    // A mocked run has no real I/O and no other thread at work, so without a handler everything waits for a timer.
    if (io_.poll() > 0) return;
    virtual_clock->date += timers_.next() - virtual_clock->now;
    virtual_clock->now = timers_.next();
    return;
  }
  set_alarm();
  io_.run_one();
}

// Keeps an alarm that is too early: one useless wake-up is cheaper than a new alarm for every call.
void Scheduler::set_alarm() {
  const auto next = timers_.next();
  if (next >= wake_timer_at_) return;
  wake_timer_at_ = next;
  wake_timer_.expires_at(next);
  wake_timer_.async_wait([this](const boost::system::error_code& replaced) {
    if (!replaced) wake_timer_at_ = kNoDeadline;
  });
}

void Scheduler::resume_ready() {
  // Resume only the fibers that are ready now: fibers that keep waking each other must not starve I/O and timers.
  for (auto left = ready_.size(); left > 0 && !stopped_now_; --left) {
    Fiber* fiber = ready_.front();
    ready_.pop_front();
    if (!fiber->hold || !FiberPause::keeps(fiber->hold.get(), *fiber)) resume(*fiber);
  }
}

// Pushes the outcome of the parked call on the fiber's stack; a parked coroutine has room for it.
int Scheduler::move_outcome(Fiber& fiber) {
  const auto waiter = std::move(fiber.waiter);
  fiber.waiter = nullptr;
  if (waiter->just_goes_on()) {
    lua_pushboolean(fiber.thread, 1);
    return 1;
  }
  int count = 0;
  const bool pushed = lua::protect(main_, [&waiter](lua_State* state) { return waiter->push_outcome(state); }, count);
  if (!pushed) {
    lua_pushboolean(main_, 0);
    lua_insert(main_, -2);
    count = 2;
  }
  lua_xmove(main_, fiber.thread, count);
  return count;
}

void Scheduler::resume(Fiber& fiber) {
  if (fiber.waiter && fiber.waiter->waits_on()) {
    fiber.state = Fiber::State::parked;
    return;
  }
  lua::Vm::of(main_).collect_if_wanted(main_);
  const int arguments = fiber.waiter ? move_outcome(fiber) : lua_gettop(fiber.thread) - 1;
  fiber.state = Fiber::State::running;
  current_ = &fiber;
  publish_deadline();
  heartbeat_.enter_script();
  const int status = lua_resume(fiber.thread, arguments);
  heartbeat_.in_script.store(false, std::memory_order_release);
  lua::interrupt_served(fiber.thread);
  current_ = nullptr;

  if (status == LUA_YIELD && is_sentinel(fiber.thread, -1)) {
    lua_pop(fiber.thread, 1);
    return;
  }
  if (status == LUA_YIELD) {
    push_yield_error(fiber);
  }
  ended(fiber, status == 0);
}

void Scheduler::publish_deadline() {
  const auto* scope = DeadlineScope::earliest(current_->deadline.get());
  heartbeat_.deadline_ns.store(scope == nullptr ? 0 : scope->at.time_since_epoch().count(), std::memory_order_relaxed);
}

void Scheduler::push_yield_error(Fiber& fiber) {
  int count = 0;
  lua::protect(
      main_,
      [](lua_State* state) {
        lua::push_error(state,
                        Error("script.error", "coroutine.yield outside of a coroutine: nothing would resume it"));
        return 1;
      },
      count);
  lua_settop(fiber.thread, 0);
  lua_xmove(main_, fiber.thread, 1);
}

void Scheduler::ended(Fiber& fiber, bool returned) {
  fiber.state = Fiber::State::ended;
  fiber.returned = returned;
  // The caller of the script's own fiber needs its results and discards it. The others have notified their group.
  if (fiber.group != nullptr) discard(fiber);
}

void Scheduler::park(std::shared_ptr<Waiter> waiter) {
  Fiber& fiber = *current_;
  waiter->fiber = &fiber;
  fiber.waiter = std::move(waiter);
  fiber.state = Fiber::State::parked;
}

void Scheduler::wake(Waiter& waiter) {
  Fiber* fiber = waiter.fiber;
  if (fiber == nullptr || fiber->waiter.get() != &waiter || fiber->state != Fiber::State::parked) return;
  fiber->state = Fiber::State::ready;
  ready_.push_back(fiber);
}

namespace {

/// The call on which the fiber is parked, and calls that wait for their callback.
std::vector<std::shared_ptr<Waiter>> calls_in_flight(const Fiber& fiber) {
  std::vector<std::shared_ptr<Waiter>> waiters = fiber.in_callback;
  if (fiber.waiter) waiters.push_back(fiber.waiter);
  return waiters;
}

}  // namespace

void Scheduler::stop_gently(const std::function<void()>& request) {
  stops_gently_ = true;
  request();
  stops_gently_ = false;
}

void Scheduler::stop(Fiber& fiber, StopReason reason) {
  fiber.has_gentle_stop = stops_gently_ && (fiber.has_gentle_stop || fiber.stop_reason == StopReason::none);
  if (fiber.has_gentle_stop && fiber.must_finish) return;
  if (fiber.stop_reason == StopReason::none) fiber.stop_reason = reason;
  FiberPause::let_go(fiber.hold.get(), fiber, *this);
  if (fiber.shielded > 0) return;
  for (const auto& waiter : calls_in_flight(fiber)) {
    if (!waiter->is_change()) waiter->stop(reason);
  }
}

void Scheduler::stop_late(const std::shared_ptr<Waiter>& waiter, Duration grace) {
  late_stops_.push_back(std::make_unique<LateStop>(waiter, StopReason::interrupted));
  timers_.set(*late_stops_.back(), script_now() + grace);
}

void Scheduler::interrupt_all(Duration grace) {
  interrupted_ = true;
  const std::vector<Fiber*> fibers(fibers_.begin(), fibers_.end());
  for (Fiber* fiber : fibers) {
    if (fiber->shielded == 0) {
      for (const auto& waiter : calls_in_flight(*fiber)) {
        if (waiter->is_change()) stop_late(waiter, grace);
      }
    }
    stop(*fiber, StopReason::interrupted);
  }
}

}  // namespace opshost::fiber
