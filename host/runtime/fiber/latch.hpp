#pragma once
// A one-time event and the fibers that wait for it.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "host/runtime/fiber/fiber.hpp"
#include "host/runtime/fiber/person_wait.hpp"

namespace opshost::fiber {

class Scheduler;

/// Parks a fiber until its latch opens.
class LatchWait final : public Waiter, public PersonWait {
 public:
  LatchWait(Scheduler& scheduler, std::string what, bool has_deadline)
      : scheduler_(scheduler), what_(std::move(what)), has_deadline_(has_deadline) {}
  void stop(StopReason reason) override;
  [[nodiscard]] std::string what() const override { return what_; }
  int push_outcome(lua_State* state) override;
  [[nodiscard]] bool just_goes_on() const override { return stopped_ == StopReason::none; }
  [[nodiscard]] bool is_for_person() const override { return !has_deadline_; }

 protected:
  void expired() override { stop(StopReason::deadline); }

 private:
  Scheduler& scheduler_;
  std::string what_;
  bool has_deadline_;
  StopReason stopped_ = StopReason::none;
};

class Latch {
 public:
  [[nodiscard]] bool is_open() const { return open_; }
  void open(Scheduler& scheduler);
  /// `what` is the name of the event in messages. `has_deadline` false: a person is awaited, so deadlines do not apply.
  std::shared_ptr<LatchWait> wait(Scheduler& scheduler, std::string what, bool has_deadline = true);

 private:
  bool open_ = false;
  std::vector<std::weak_ptr<LatchWait>> waits_;
};

}  // namespace opshost::fiber
