#include "host/cli/repl/repair_prompt.hpp"

#include <unistd.h>

#include <utility>

#include "host/cli/repl/prompt.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

/// Calls a function of operator/questions/repair.lua with the arguments on the stack.
Outcome call_repair(Runtime& runtime, const char* function, int arguments,
                    const std::function<void(lua_State*, int)>& on_return = nullptr) {
  lua_State* state = runtime.vm().state();
  lua::push_internal(state, "operator/questions/repair");
  lua_getfield(state, -1, function);
  lua_remove(state, -2);
  lua_insert(state, -1 - arguments);
  return runtime.run_prepared(arguments, on_return);
}

}  // namespace

/// The prompt while one step waits for its decision. The run's other fibers go on meanwhile.
class RepairPrompt::Lines final : public ReplPrompt {
 public:
  Lines(const SessionOptions& session, Runtime& runtime)
      : ReplPrompt(session, runtime, "repair"), session_(session), runtime_(runtime) {
    runtime_.watchdog().on_interrupt([this] { stop_line(); });
  }
  ~Lines() override {
    runtime_.watchdog().on_interrupt(nullptr);
    runtime_.vm().use_own_environments();
  }
  Lines(const Lines&) = delete;
  Lines& operator=(const Lines&) = delete;

  /// The failed step was stopped while the prompt was open.
  void leave() {
    say("\nThe run has stopped, so this prompt closes.\n");
    interrupted_ = true;
    close();
  }

 private:
  void greet() override {
    runtime_.vm().push_chunk_environment();
    std::string about;
    const auto outcome = call_repair(runtime_, "fill", 1, [&about](lua_State* thread, int results) {
      if (results > 0 && lua_isstring(thread, -results) != 0) about = lua_tostring(thread, -results);
    });
    outcome.returned ? say(about) : void(report(outcome, session_, runtime_));
    if (outcome.returned && about.empty()) close();
  }

  [[nodiscard]] bool is_interrupted() const override { return interrupted_ || ReplPrompt::is_interrupted(); }

  /// Ctrl-C only ends a line here. Other signals interrupt the run itself, which ends the prompt; so does a second
  /// Ctrl-C that comes before the loop has served the first one.
  bool forget_interrupt() override { return std::exchange(interrupted_, false) && !ReplPrompt::is_interrupted(); }

  /// The procedure may change and destroy what it declares.
  [[nodiscard]] bool is_typed(const Call& call) const override {
    const auto* waiter = dynamic_cast<const fiber::Waiter*>(&call);
    const bool is_of_run =
        waiter != nullptr && waiter->fiber != nullptr && waiter->fiber->scope && waiter->fiber->scope->uses;
    return !is_of_run;
  }

  /// The shell passes no gate, but who reads the run later has to know that something was done.
  bool admit_shell_line(const std::string& line) override {
    const auto kept = without_credentials(line);
    lua_pushlstring(runtime_.vm().state(), kept.data(), kept.size());
    const auto outcome = call_repair(runtime_, "record_shell_line", 1);
    if (!outcome.returned) report(outcome, session_, runtime_);
    return outcome.returned;
  }

  /// Ctrl-C ends the typed text, or the line that runs: the newest fiber that belongs to no group.
  void stop_line() {
    interrupted_ = true;
    fiber::Fiber* newest = nullptr;
    for (auto* fiber : runtime_.scheduler().fibers()) {
      const bool is_of_line = fiber->id > opened_at_ && fiber->group == nullptr;
      if (is_of_line && (newest == nullptr || fiber->id > newest->id)) newest = fiber;
    }
    if (newest != nullptr) runtime_.scheduler().stop(*newest, StopReason::interrupted);
  }

  const SessionOptions& session_;
  Runtime& runtime_;
  const std::uint64_t opened_at_ = runtime_.scheduler().next_id();
  bool interrupted_ = false;
};

RepairPrompt::RepairPrompt(Runtime& runtime, SessionOptions session) : runtime_(runtime), session_(std::move(session)) {
  if (!is_terminal(STDIN_FILENO) || !is_terminal(STDERR_FILENO)) {
    throw Error("usage.option", "--on-failure repl needs a terminal; without one, use stop and resume the run later");
  }
  session_.inventory = chosen_inventory();  // a resumed run has its own
  add_natives();
}

RepairPrompt::~RepairPrompt() = default;

void RepairPrompt::add_natives() {
  lua_State* state = runtime_.vm().state();
  lua::push_natives(state);
  // open_repair_prompt(): the prompt opens as soon as no script runs
  lua_pushlightuserdata(state, this);
  lua_pushcclosure(
      state,
      [](lua_State* calling) {
        auto* prompt = static_cast<RepairPrompt*>(lua_touserdata(calling, lua_upvalueindex(1)));
        prompt->runtime_.scheduler().at_rest([prompt] { prompt->talk(); });
        return 0;
      },
      1);
  lua_setfield(state, -2, "open_repair_prompt");
  // close_repair_prompt(stopped): behind the current line; at once, if the failed step was stopped
  lua_pushlightuserdata(state, this);
  lua_pushcclosure(
      state,
      [](lua_State* calling) {
        const auto* prompt = static_cast<RepairPrompt*>(lua_touserdata(calling, lua_upvalueindex(1)));
        if (prompt->open_ == nullptr) return 0;
        lua_toboolean(calling, 1) != 0 ? prompt->open_->leave() : prompt->open_->close();
        return 0;
      },
      1);
  lua_setfield(state, -2, "close_repair_prompt");
  lua_pop(state, 1);
}

void RepairPrompt::talk() {
  const TerminalHeld held(standard_error().drawing());
  try {
    Lines lines(session_, runtime_);
    open_ = &lines;
    (void)lines.run();
  } catch (const Error& error) {
    say("opshost: the prompt has ended: " + error.message() + "\n");
  }
  open_ = nullptr;
  (void)call_repair(runtime_, "go_on", 0);
}

}  // namespace opshost::cli
