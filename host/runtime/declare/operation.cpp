#include "host/runtime/declare/operation.hpp"

#include <algorithm>

#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/gate/consent.hpp"
#include "host/runtime/gate/shown_call.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/plan/failed_read.hpp"

namespace opshost::lua {

namespace {

Error error_from(const std::exception& failure) {
  if (const auto* known = dynamic_cast<const Error*>(&failure)) return *known;
  if (dynamic_cast<const std::bad_alloc*>(&failure) != nullptr)
    return {"script.memory", "the system refuses more memory"};
  return {"internal.exception",
          std::string("unexpected: ") + failure.what() + "; this is a defect of opshost, please report it"};
}

}  // namespace

/// A callback to run in the caller's fiber, and the call that waits for it.
struct Operation::PendingCallback {
  PendingCallback(const asio::any_io_executor& executor, int reference, ValueList arguments)
      : reference(reference), arguments(std::move(arguments)), returned(executor) {}
  int reference;
  ValueList arguments;
  Event returned;
  bool done = false;
};

Operation::Operation(Context& context, const FunctionInfo& info)
    : Call(context.scheduler->io().get_executor(), *context.blocking), context_(context), info_(info) {}

Operation::~Operation() = default;

void Operation::begin(std::optional<Duration> timeout, Duration grace) {
  timeout_ = timeout;
  unwind_within_ = context_.unwind_within + grace;
  fiber = context_.scheduler->current();
  scope_ = fiber->scope;
  if (changes() && scope_) last_of_step_ = scope_->step_closed_by(intent_.repeatable);
  if (context_.gate->mode == gate::Mode::plan) note_read();
  asking_ = gate::question_before(info_, *context_.gate) != nullptr ||
            (changes() && gate::question_about(intent_.subject, scope_.get()) != nullptr);
  // With guards, the timeout starts at the call's turn.
  if (!asking_) start_clock(waits_for_turn() ? std::nullopt : timeout_);
  park_driven();
}

void Operation::begin_planned() {
  unwind_within_ = context_.unwind_within;
  fiber = context_.scheduler->current();
  scope_ = fiber->scope;
  only_planned_ = true;
  start_clock(std::nullopt);
  park_driven();
}

void Operation::park_driven() {
  auto& scheduler = *context_.scheduler;
  const auto self = shared_from_this();
  scheduler.launcher().start(drive(self));
  scheduler.park(self);
  if (completed_ || callback_) scheduler.wake(*self);
}

// The results of waits and of functions that return handles cannot be stale: a run waits until the condition holds, and
// a handle is what the script named.
void Operation::note_read() {
  auto& plan = context_.gate->plan;
  const bool tells_nothing = is_wait() || info_.result->kind == Kind::handle;
  stale_because_ = tells_nothing ? plan.first_change_concerning(gate::place_of(info_, intent_.subject, intent_.path))
                                 : plan.add_read(info_, intent_, scope_.get());
}

void Operation::start_clock(std::optional<Duration> timeout) {
  set_deadline(fiber::earlier_of(timeout ? fiber::from_now(*timeout) : kNoDeadline, *fiber));
  context_.scheduler->timers().set(*this, deadline());
}

int Operation::push_outcome_now(lua_State* state) {
  int count = 0;
  if (!protect(state, [this](lua_State* protected_state) { return push_outcome(protected_state); }, count))
    return kRaise;
  return count;
}

Awaitable<void> Operation::drive(std::shared_ptr<Operation> self) {
  co_await self->attempt();
  self->context_.scheduler->timers().remove(*self);
  self->reopen_step_if_unsent();
  self->give_back_if_repeated();
  if (self->change_) co_await self->record_outcome();
  self->guard_turns_.leave();
  self->complete();
}

bool Operation::is_wait() const { return std::ranges::contains(info_.raises, "wait.timeout"); }

bool Operation::is_caught(const std::string& code) const {
  return scope_ && std::any_of(scope_->caught.begin(), scope_->caught.end(), [&code](const std::string& pattern) {
           return pattern.ends_with('*') ? code.starts_with(pattern.substr(0, pattern.size() - 1)) : code == pattern;
         });
}

// Lists a change of the plan, after its guards.
Awaitable<void> Operation::note_planned() {
  if (waits_for_turn()) co_await pass_guards();
  refuse_if_stopped();
  if (context_.gate->plan.is_kept() && !context_.gate->plan.may_alter_file(intent_.compared.file))
    co_await read_sent_file();
  const bool unless_so = scope_ && scope_->step && scope_->step->unless_so;
  planned_as_ = context_.gate->plan.add_change(info_, intent_, unless_so, scope_ ? scope_->caller : nullptr);
}

Awaitable<void> Operation::attempt() {
  try {
    if (only_planned_) co_return co_await note_planned();
    // A plan does not make the awaited change, so the wait would only time out.
    if (stale_because_ != 0 && is_wait())
      throw Error("wait.timeout", "a plan does not make the change that this call waits for");
    if (asking_) co_await ask_person();
    if (waits_for_turn()) co_await pass_guards();
    refuse_if_stopped();
    if (changes() && context_.gate->signed_plan) co_await check_signed();
    committed_ = true;
    if (changes() && context_.gate->journal) change_ = co_await context_.gate->journal->intent(intent_);
    if (change_ && !intent_.step.empty()) set_change_key(context_.gate->journal->key_of(*change_));
    // Check again: the deadline may have passed while the intent was written.
    refuse_if_stopped();
    begun_ = true;
    co_await execute();
    if (changes()) {
      fault_point("change.answered", [this] { return intent_.step + " " + intent_.function + " " + intent_.subject; });
    }
    co_return;
  } catch (const std::exception& failure) {
    error_ = std::make_unique<Error>(error_from(failure));
    // After an unexpected exception the change may have been applied.
    if (error_->code() == "internal.exception" || error_->code() == "script.memory")
      error_->set_maybe_applied(changes() && begun_);
  }
  apply_stop_reason();
  if (error_->op().empty()) error_->set_op(info_.qualified());
}

void Operation::refuse_if_stopped() {
  if (Call::stop().stopped()) throw Error("cancelled", "stopped before anything was sent");
}

// Guards run in the caller's fiber. Their time does not count against the call's timeout.
Awaitable<void> Operation::pass_guards() {
  for (const auto& guard : scope_->guards) {
    co_await guard->enter(*this);
    guard_turns_.entered(guard);
    ValueList arguments;
    arguments.emplace_back(what());
    co_await run_callback(guard->question(), std::move(arguments));
  }
  start_clock(timeout_);
}

// The time for the answer does not count against the timeout. If a deadline passes meanwhile, the change is not sent.
Awaitable<void> Operation::ask_person() {
  refuse_if_stopped();
  for (int turn = 0; turn < 2; ++turn) {
    // The prompt that asks may have closed since the call began. Then nobody has to agree any more.
    const auto* question =
        turn == 0 ? gate::question_about(intent_.subject, scope_.get()) : gate::question_before(info_, *context_.gate);
    if (question == nullptr) continue;
    auto answer = (*question)(*this, what());
    const bool agreed = co_await std::move(answer);
    if (!agreed) throw Error("gate.not_confirmed", what() + " was not confirmed; nothing was sent");
  }
  asking_ = false;
  if (fiber::deadline_passed(*fiber, script_now())) Call::stop().stop(StopReason::deadline);
  start_clock(timeout_);
}

// If this change was not sent, another one may still be the step's last change.
void Operation::reopen_step_if_unsent() {
  if (last_of_step_ && !counts_as_sent()) last_of_step_->unrepeatable_change.clear();
}

void Operation::apply_stop_reason() {
  const auto reason = this->Call::stop().reason();
  if (reason == StopReason::none) return;
  // An unreachable target received nothing.
  if (reason == StopReason::timeout && error_->code() == info_.module + ".unreachable") return;
  error_->set_maybe_applied(stopped_in_flight());
  if (reason == StopReason::timeout) {
    // Keep the client's own timeout error: it has more details, such as the last observed state.
    if (error_->code() == info_.module + ".timeout" || error_->code() == "wait.timeout") return;
    const auto last = seen().empty() ? std::string() : "; last seen: " + seen();
    *error_ =
        Error(info_.module + ".timeout", "no answer within " + format_duration(timeout_.value_or(Duration{})) + last)
            .on(error_->target())
            .during(error_->op())
            .maybe_applied(error_->is_maybe_applied())
            .because(*error_);
  } else if (seen().empty()) {
    saw(error_->message());
  }
}

bool Operation::stopped_in_flight() const {
  return changes() && begun_ && (error_->code() != "cancelled" || error_->is_maybe_applied());
}

Awaitable<void> Operation::record_outcome() {
  journal::Outcome outcome;
  if (error_) {
    outcome.error = *error_;
  } else {
    lua_State* main = context_.scheduler->main();
    int count = 0;
    const bool pushed = protect(main, [this](lua_State* state) { return push_results(state); }, count);
    if (pushed && count > 0) outcome.result = value_from_lua(main, lua_gettop(main) - count + 1);
    lua_pop(main, count);
  }
  try {
    co_await context_.gate->journal->outcome(*change_, std::move(outcome));
    // What follows deletes the traces of a tracked command, which a resume from a copy without this outcome needs.
    const bool is_everywhere = context_.run == nullptr || !context_.run->copy_failure();
    if (const auto then = take_after_outcome(); then && is_everywhere) co_await then();
  } catch (const std::exception& failure) {
    const bool sent = !error_ || error_->is_maybe_applied();
    Error unrecorded = error_from(failure);
    unrecorded.set_maybe_applied(sent);
    if (unrecorded.op().empty()) unrecorded.set_op(info_.qualified());
    if (error_) unrecorded.set_cause(*error_);
    error_ = std::make_unique<Error>(std::move(unrecorded));
  }
}

void Operation::complete() {
  completed_ = true;
  if (!abandoned_) context_.scheduler->wake(*this);
}

void Operation::stop(StopReason reason) {
  Call::stop().stop(reason);
  if (reason == StopReason::timeout) stop_waiting_callback();
  if (!completed_) context_.scheduler->timers().set(*this, fiber::from_now(unwind_within_));
}

// Waits in the callback are not limited by this call's timeout, so stop them here.
void Operation::stop_waiting_callback() {
  const bool in_callback = !fiber->in_callback.empty() && fiber->in_callback.back().get() == this;
  if (!in_callback || fiber->shielded > 0 || fiber->waiter == nullptr || fiber->waiter->is_change()) return;
  const auto inner = fiber->waiter;
  inner->stop(StopReason::cancelled);
}

void Operation::expired() {
  if (Call::stop().stopped()) return abandon();
  stop(fiber::deadline_passed(*fiber, script_now()) ? StopReason::deadline : StopReason::timeout);
}

// The client does not react to the stop. The fiber continues without it, and the result is unknown.
void Operation::abandon() {
  if (completed_ || abandoned_) return;
  error_ = std::make_unique<Error>(
      Error(info_.module + ".timeout", "gave no answer and did not react to a stop within " +
                                           format_duration(unwind_within_) + "; the call was abandoned")
          .during(info_.qualified())
          .maybe_applied(changes() && begun_));
  abandoned_ = true;
  context_.scheduler->wake(*this);
}

void Operation::note(const std::string& key, Value value) {
  if (change_) context_.gate->journal->note(*change_, key, std::move(value));
}

Awaitable<void> Operation::note_durably(const std::string& key, Value value) {
  if (change_) co_await context_.gate->journal->note_durably(*change_, key, std::move(value));
}

// A read that passes the gate freely has no function in its intent.
std::string Operation::what() const {
  if (!intent_.description.empty()) return intent_.description;
  return intent_.sensitive ? gate::shown_call(intent_)
                           : call_text(info_.qualified(), intent_.arguments, intent_.subject);
}

Awaitable<void> Operation::run_callback(int reference, ValueList arguments) {
  // The fiber runs one callback at a time, also if the call has several.
  while (const auto earlier = callback_) co_await returned(earlier);
  const auto pending = std::make_shared<PendingCallback>(executor(), reference, std::move(arguments));
  if (!Call::stop().stopped()) {
    callback_ = pending;
    context_.scheduler->wake(*this);
    co_await returned(pending);
  }
  if (!pending->done || callback_error_ != LUA_NOREF) {
    throw Error("cancelled", "stopped by the error of its callback, or while it ran")
        .maybe_applied(changes() && begun_);
  }
}

Awaitable<void> Operation::returned(std::shared_ptr<PendingCallback> pending) {
  while (!pending->done) {
    if (Call::stop().stopped()) {
      throw Error("cancelled", "stopped by the error of its callback, or while it ran")
          .maybe_applied(changes() && begun_);
    }
    co_await pending->returned.wait(*this);
  }
}

bool Operation::callback_was_only_stopped(lua_State* state) {
  if (!is_stop(state, -1)) return false;
  return Call::stop().reason() == StopReason::timeout || (changes() && begun_ && fiber->must_stop());
}

int Operation::callback_returned(lua_State* state, bool raised) {
  if (raised && callback_was_only_stopped(state)) {
    lua_pop(state, 1);
  } else if (raised) {
    callback_error_ = luaL_ref(state, LUA_REGISTRYINDEX);
    stop(StopReason::cancelled);
  }
  // A stop during the callback's clean-up did not reach this call, so apply it now.
  if (fiber->must_stop() && !is_change() && !Call::stop().stopped()) stop(fiber->stop_reason);
  if (callback_) {
    callback_->done = true;
    callback_->returned.notify();
    callback_ = nullptr;
  }
  if (!completed_ && !abandoned_ && !callback_) {
    context_.scheduler->park(shared_from_this());
    return kPark;
  }
  return push_outcome_now(state);
}

int Operation::push_outcome(lua_State* state) {
  if (callback_ && !completed_ && !abandoned_) {
    fiber->in_callback.push_back(shared_from_this());
    lua_rawgeti(state, LUA_REGISTRYINDEX, callback_->reference);
    for (const auto& argument : callback_->arguments) push_value(state, argument);
    return 1 + static_cast<int>(callback_->arguments.size());
  }
  if (error_) return push_failure(state);
  if (planned_as_ != 0) return push_planned_unknown(state, "result of change " + std::to_string(planned_as_));
  lua_pushboolean(state, 1);
  const int count = push_results(state);
  if (count > 0) note_returned_lists(state, lua_gettop(state), *info_.result);
  if (info_.differs_each_run && count > 0 && context_.gate->mode == gate::Mode::plan) {
    const auto value = value_from_lua(state, lua_gettop(state));
    if (const auto* text = value.get_if<std::string>()) context_.gate->plan.note_differing(*text);
  }
  return 1 + count;
}

int Operation::push_failure(lua_State* state) {
  if (callback_error_ != LUA_NOREF) {
    lua_pushboolean(state, 0);
    lua_rawgeti(state, LUA_REGISTRYINDEX, callback_error_);
    luaL_unref(state, LUA_REGISTRYINDEX, callback_error_);
    callback_error_ = LUA_NOREF;
    return 2;
  }
  const auto reason = Call::stop().reason();
  if (reason != StopReason::none && reason != StopReason::timeout && !abandoned_) {
    return push_stopped(state, *fiber, reason, what(), seen(), error_->is_maybe_applied());
  }
  if (stale_because_ != 0 && (is_wait() || !is_caught(error_->code()))) {
    if (!is_wait()) gate::note_failed_read(context_.gate->plan, info_, intent_, one_line(*error_, intent_.at));
    return push_planned_unknown(state,
                                "answer of " + info_.qualified() + " after change " + std::to_string(stale_because_));
  }
  lua_pushboolean(state, 0);
  // No script may catch that a change is not in the signed plan, and go on.
  if (error_->code() == "gate.not_planned") {
    push_stop(state, *error_, 0);
  } else {
    push_error(state, *error_);
  }
  return 2;
}

// An error of a read may only mean that an earlier planned change is missing. So the result is unknown and not an
// error.
int Operation::push_planned_unknown(lua_State* state, const std::string& label) {
  const bool known = can_be_unknown(*info_.result);
  lua_pushboolean(state, known ? 1 : 0);
  if (known) {
    push_unknown(state, *info_.result, label);
  } else {
    push_plan_unknown(state, label);
  }
  return 2;
}

}  // namespace opshost::lua
