#pragma once
// Structured concurrency: a group ends when all its fibers have ended.
#include <cstddef>
#include <memory>

#include "host/runtime/fiber/fiber.hpp"
#include "host/runtime/fiber/person_wait.hpp"

namespace opshost::fiber {

class Scheduler;

class Group {
 public:
  explicit Group(Scheduler& scheduler) : scheduler_(scheduler) {}
  /// The group must be empty. A runtime that stops at once ends the fibers first.
  ~Group();
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  [[nodiscard]] std::size_t running() const { return running_; }
  /// Stops every fiber of the group and of the groups they wait for. Waits and reads end now; changes in flight end or
  /// reach their deadline.
  void stop(StopReason reason);

 private:
  friend class Scheduler;
  void add(Fiber& fiber);
  void remove(Fiber& fiber);

  Scheduler& scheduler_;
  Fiber* first_ = nullptr;
  std::size_t running_ = 0;
  /// Woken when at most `join_until_` fibers are left.
  Waiter* join_ = nullptr;
  std::size_t join_until_ = 0;

  friend class GroupJoin;
};

/// Parks a fiber until at most `until` fibers of a group still run.
class GroupJoin final : public Waiter, public PersonWait {
 public:
  GroupJoin(Group& group, std::size_t until);
  ~GroupJoin() override;
  void stop(StopReason reason) override;
  [[nodiscard]] std::string what() const override;
  int push_outcome(lua_State* state) override;
  [[nodiscard]] bool just_goes_on() const override { return stopped_ == StopReason::none; }
  /// True if the stop came in the same turn in which enough fibers had ended, and others still run.
  [[nodiscard]] bool waits_on() const override { return stopped_ != StopReason::none && group_.running() > 0; }
  /// True if a fiber of the group, or of one that it waits for, waits for a person.
  [[nodiscard]] bool is_for_person() const override;
  /// Call it when the fiber's deadline has moved.
  void deadline_moved();

 protected:
  void expired() override;

 private:
  Group& group_;
  StopReason stopped_ = StopReason::none;
};

/// Parks a fiber for a time.
class Sleep final : public Waiter {
 public:
  Sleep(Scheduler& scheduler, TimePoint until) : scheduler_(scheduler), until_(until) {}
  void stop(StopReason reason) override;
  [[nodiscard]] std::string what() const override { return "ops.sleep"; }
  int push_outcome(lua_State* state) override;
  [[nodiscard]] bool just_goes_on() const override { return stopped_ == StopReason::none; }
  [[nodiscard]] TimePoint until() const { return until_; }

 protected:
  void expired() override;

 private:
  Scheduler& scheduler_;
  TimePoint until_;
  StopReason stopped_ = StopReason::none;
};

}  // namespace opshost::fiber
