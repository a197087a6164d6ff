// Questions at the terminal, while other fibers continue.
#include <boost/asio/posix/stream_descriptor.hpp>

#include "host/runtime/fiber/group.hpp"
#include "host/runtime/fiber/person_wait.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/shared_descriptor.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::lua {

namespace {

std::optional<Prompter>& terminal() {
  static std::optional<Prompter> prompter = Prompter::open();
  return prompter;
}

/// Parks a fiber until a line is typed. Deadlines do not apply while a person thinks.
class LineWait final : public fiber::Waiter, public fiber::PersonWait, public std::enable_shared_from_this<LineWait> {
 public:
  explicit LineWait(fiber::Scheduler& scheduler)
      : scheduler_(scheduler), readable_(copy_for_waiting(scheduler.io().get_executor(), terminal()->descriptor())) {}

  void begin() {
    readable_.async_wait(asio::posix::stream_descriptor::wait_read,
                         [self = shared_from_this()](const boost::system::error_code& failure) {
                           if (!failure) self->line_ = terminal()->read_line();
                           self->scheduler_.wake(*self);
                         });
  }

  void stop(StopReason reason) override {
    if (reason == StopReason::deadline) return;
    stopped_ = reason;
    readable_.cancel();
  }
  [[nodiscard]] std::string what() const override { return "an answer at the terminal"; }
  [[nodiscard]] bool is_for_person() const override { return true; }
  int push_outcome(lua_State* state) override {
    if (stopped_ != StopReason::none) return push_stopped(state, *fiber, stopped_, what(), {});
    lua_pushboolean(state, 1);
    if (line_) {
      lua_pushlstring(state, line_->data(), line_->size());
    } else {
      lua_pushnil(state);
    }
    return 2;
  }

 protected:
  void expired() override {}

 private:
  fiber::Scheduler& scheduler_;
  asio::posix::stream_descriptor readable_;
  TerminalHeld held_{standard_error().drawing()};
  std::optional<std::string> line_;
  StopReason stopped_ = StopReason::none;
};

/// The plan of a resume shows each question in place of a person (stdlib/internal/procedure/start/resume_plan.lua).
bool has_terminal(const Context* context) {
  const bool plans_resume = context->run != nullptr && context->run->destination() == journal::Destination::memory;
  return plans_resume || terminal().has_value();
}

void show(const RawString& text) {
  if (!terminal() || context_of(text.state).is_muted) return;
  if (auto* drawing = standard_error().drawing()) {
    drawing->ask(text.text);
  } else {
    terminal()->show(text.text);
  }
}

// read_line() -> the typed line; nil: end of input
int read_line(lua_State* state) {
  return native_body(state, [state] {
    check_may_wait(state);
    auto& scheduler = *context_of(state).scheduler;
    if (scheduler.current()->must_stop()) return push_raised_stop(state, "an answer at the terminal");
    check_native_use(terminal().has_value(), "read_line without a terminal");
    const auto wait = std::make_shared<LineWait>(scheduler);
    scheduler.park(wait);
    wait->begin();
    return kPark;
  });
}

/// Copies the chain of deadlines around the current fiber, each moved by `by`.
std::shared_ptr<const fiber::DeadlineScope> moved(const std::shared_ptr<const fiber::DeadlineScope>& scope,
                                                  Duration by) {
  if (!scope) return nullptr;
  auto later = std::make_shared<fiber::DeadlineScope>(*scope);
  later->at = scope->at > kNoDeadline - by ? kNoDeadline : scope->at + by;
  later->outer = moved(scope->outer, by);
  return later;
}

void move_deadlines(Duration by, const Context* context) {
  auto& fiber = *context->scheduler->current();
  fiber.deadline = moved(fiber.deadline, by);
  context->scheduler->publish_deadline();
}

void prolong_joins(Duration by, const Context* context) {
  for (auto* fiber : context->scheduler->fibers()) {
    auto* join = dynamic_cast<fiber::GroupJoin*>(fiber->waiter.get());
    if (join == nullptr) continue;
    fiber->deadline = moved(fiber->deadline, by);
    join->deadline_moved();
  }
}

}  // namespace

void add_question_natives(lua_State* state) { set_native(state, "read_line", read_line); }

void declare_question_natives(Module& natives) {
  natives.observe("has_terminal", has_terminal, {}, "True if a person can be asked");
  natives.observe("show", show, {{"text"}}, "Write to the terminal");
  natives.observe("move_deadlines", move_deadlines, {{"by"}},
                  "Extend the fiber's deadlines by the time that a person needed for an answer");
  natives.observe("prolong_joins", prolong_joins, {{"by"}}, "The same for all fibers that wait for a group");
}

}  // namespace opshost::lua
