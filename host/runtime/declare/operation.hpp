#pragma once
// One waiting call in progress: its coroutine on the loop, the parked fiber, its deadline and its journal record.
#include <memory>
#include <optional>

#include "host/runtime/base/description.hpp"
#include "host/runtime/fiber/fiber.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/gate/guard.hpp"
#include "host/runtime/lua/context.hpp"

namespace opshost::lua {

/// Special return values of a native function; any other is its number of results.
inline constexpr int kPark = -1;
inline constexpr int kRaise = -2;

class Operation : public Call, public fiber::Waiter, public std::enable_shared_from_this<Operation> {
 public:
  Operation(Context& context, const FunctionInfo& info);
  // Not inline: the class of each declared function would compile it again.
  ~Operation() override;

  /// The call's description, to be filled before `begin`. It is filled in place: to move its ten strings costs a tenth
  /// of a call that waits.
  journal::Intent& intent() { return intent_; }

  /// Begins the call and parks the current fiber until the answer, `timeout`, or the fiber's deadline. The fiber parks
  /// even if the answer is immediate, so that other ready fibers run first. A stopped call gets `grace` in addition to
  /// the host's own limit to end.
  void begin(std::optional<Duration> timeout, Duration grace = {});
  /// The same for a change in a plan: its guards run, then it is listed and not sent.
  void begin_planned();

  // Call
  void note(const std::string& key, Value value) override;
  Awaitable<void> note_durably(const std::string& key, Value value) override;
  Awaitable<void> run_callback(int reference, ValueList arguments) override;

  // Waiter
  void stop(StopReason reason) override;
  /// True only after the guards and the confirmation: before that, a stop ends the call like any other wait.
  [[nodiscard]] bool is_change() const override { return changes() && committed_; }
  [[nodiscard]] std::string what() const override;
  int push_outcome(lua_State* state) override;

  /// Call it when the callback returned, or raised the error on top of the stack (popped). Returns kPark, or the number
  /// of pushed values if the call ended meanwhile.
  int callback_returned(lua_State* state, bool raised);

 protected:
  void expired() override;
  /// The call's own timeout, without the deadlines around it.
  [[nodiscard]] const std::optional<Duration>& timeout() const { return timeout_; }

  virtual Awaitable<void> execute() = 0;
  /// Pushes what the call returns. Runs in a protected call.
  virtual int push_results(lua_State* state) = 0;

 private:
  struct PendingCallback;

  Awaitable<void> returned(std::shared_ptr<PendingCallback> pending);
  static Awaitable<void> drive(std::shared_ptr<Operation> self);
  [[nodiscard]] bool changes() const { return info_.effect != Effect::observe; }
  [[nodiscard]] bool waits_for_turn() const { return changes() && scope_ && !scope_->guards.empty(); }
  /// True for `wait_*` functions, which end when a condition holds.
  [[nodiscard]] bool is_wait() const;
  /// True if the script catches this error and continues.
  [[nodiscard]] bool is_caught(const std::string& code) const;
  void park_driven();
  void note_read();
  Awaitable<void> note_planned();
  Awaitable<void> read_sent_file();
  Awaitable<void> check_signed();
  Awaitable<void> attempt();
  Awaitable<void> pass_guards();
  void refuse_if_stopped();
  Awaitable<void> ask_person();
  void start_clock(std::optional<Duration> timeout);
  Awaitable<void> record_outcome();
  void complete();
  void abandon();
  void stop_waiting_callback();
  /// True if the callback did not fail itself: this call's timeout ended it, or its fiber was stopped. In the second
  /// case a change in flight may still get its answer.
  [[nodiscard]] bool callback_was_only_stopped(lua_State* state);
  void apply_stop_reason();
  /// True if the change may have been applied: it was stopped after its client began, and the client does not say
  /// otherwise.
  [[nodiscard]] bool stopped_in_flight() const;
  [[nodiscard]] bool counts_as_sent() const { return !error_ || journal::counts_as_sent(*error_); }
  int push_outcome_now(lua_State* state);
  int push_failure(lua_State* state);
  int push_planned_unknown(lua_State* state, const std::string& label);
  void reopen_step_if_unsent();
  void give_back_if_repeated();

  Context& context_;
  const FunctionInfo& info_;
  journal::Intent intent_;
  std::optional<Duration> timeout_;
  Duration unwind_within_{};
  /// Not held in place: glibc caches blocks of up to 1,032 bytes for each thread, and a larger call parks more slowly.
  std::unique_ptr<Error> error_;
  std::optional<journal::ChangeId> change_;
  std::shared_ptr<const gate::Scope> scope_;  ///< the fiber's scope when the call began
  gate::GuardTurns guard_turns_;              ///< held from the guards' check until the outcome
  std::shared_ptr<gate::Step> last_of_step_;  ///< the step that this unrepeatable change ends
  std::optional<std::size_t> signed_as_;      ///< --as-planned: the change of the plan that this one is
  std::shared_ptr<PendingCallback> callback_;
  int callback_error_ = -2;        ///< registry slot of the callback's error (LUA_NOREF: none)
  std::size_t stale_because_ = 0;  ///< plan: number of the change that may alter the result of this read
  bool only_planned_ = false;
  std::size_t planned_as_ = 0;  ///< plan: the number of this change
  bool asking_ = false;         ///< waits for a confirmation
  bool committed_ = false;      ///< guards and confirmation passed
  bool begun_ = false;          ///< the client has begun: a change may be in flight
  bool completed_ = false;
  bool abandoned_ = false;
};

}  // namespace opshost::lua
