#include "host/runtime/lua/interrupt.hpp"

#include <pthread.h>
#include <signal.h>

#include <atomic>
#include <cerrno>
#include <utility>

#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/line_hook.hpp"
#include "host/runtime/lua/script_runner.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

namespace {

// SIGURG is ignored by default, so a stray one has no effect.
constexpr int kSignal = SIGURG;

std::atomic<StopReason> requested{StopReason::none};
std::atomic<lua_State*> interrupted_vm{nullptr};
const ScriptRunner* runner = nullptr;
pthread_t lua_thread;

bool is_requested() { return requested.load(std::memory_order_relaxed) != StopReason::none; }

std::atomic<bool> setting_hook{false};
std::atomic<bool> arm_afterwards{false};

void arm(lua_State* state);

/// Calls lua_sethook outside of the signal handler, and blocks the handler's own call meanwhile. Otherwise the handler
/// could interrupt lua_sethook, and LuaJIT would mark the hook as active without calling it, now and later. If the
/// handler finds such a call in progress, it leaves the hook to this function.
void set_hook(lua_State* state, lua_Hook wanted, int mask, int count) {
  setting_hook.store(true, std::memory_order_relaxed);
  std::atomic_signal_fence(std::memory_order_seq_cst);
  lua_sethook(state, wanted, mask, count);
  std::atomic_signal_fence(std::memory_order_seq_cst);
  setting_hook.store(false, std::memory_order_relaxed);
  if (arm_afterwards.exchange(false)) arm(state);
}

std::atomic<lua_Hook> line_hook{nullptr};

int line_mask() { return line_hook.load(std::memory_order_relaxed) == nullptr ? 0 : LUA_MASKLINE; }

void disarm(lua_State* state) { set_hook(state, line_hook.load(std::memory_order_relaxed), line_mask(), 0); }

bool in_script_code(lua_State* state, lua_Debug* frame) {
  lua_getinfo(state, "S", frame);
  return !is_internal_chunk(frame->source);
}

void hook(lua_State* state, lua_Debug* frame) {
  if (frame->event == LUA_HOOKLINE) return line_hook.load(std::memory_order_relaxed)(state, frame);
  Vm::of(state).collect_if_wanted(state);
  if (!interrupt_pending()) return disarm(state);
  // The hook stays set: it skips opshost's own Lua, and raises again if a script's pcall caught the error.
  if (in_script_code(state, frame)) raise_interrupt(state);
}

void arm(lua_State* state) { set_hook(state, hook, LUA_MASKCOUNT | line_mask(), 1); }

void on_arm_signal(int) {
  const int saved = errno;
  lua_State* state = interrupted_vm.load(std::memory_order_relaxed);
  if (setting_hook.load(std::memory_order_relaxed)) {
    arm_afterwards.store(true, std::memory_order_relaxed);
  } else if (state != nullptr) {
    lua_sethook(state, hook, LUA_MASKCOUNT | line_mask(), 1);
  }
  errno = saved;
}

}  // namespace

void install_interrupt(lua_State* main, const ScriptRunner& running) {
  runner = &running;
  lua_thread = pthread_self();
  requested.store(StopReason::none);
  interrupted_vm.store(main);
  struct sigaction action{};
  action.sa_handler = on_arm_signal;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  sigaction(kSignal, &action, nullptr);
}

void set_line_hook(lua_State* state, lua_Hook each_line) {
  line_hook.store(each_line);
  arm(state);
}

void remove_interrupt() { interrupted_vm.store(nullptr); }

void request_interrupt(StopReason reason) noexcept {
  auto none = StopReason::none;
  requested.compare_exchange_strong(none, reason);
  if (interrupted_vm.load() != nullptr) pthread_kill(lua_thread, kSignal);
}

void request_collection() noexcept {
  if (lua_State* state = interrupted_vm.load()) arm(state);
}

bool interrupt_pending() noexcept {
  if (!is_requested()) return false;
  const auto verdict = runner->judge(requested.load(std::memory_order_relaxed));
  if (verdict == ScriptRunner::Verdict::none) requested.store(StopReason::none, std::memory_order_relaxed);
  return verdict == ScriptRunner::Verdict::stop;
}

void raise_interrupt(lua_State* state) {
  runner->push_stop(state, requested.load(std::memory_order_relaxed));
  lua_error(state);
  std::unreachable();
}

void interrupt_served(lua_State* state) noexcept {
  if (!is_requested()) return;
  requested.store(StopReason::none);
  disarm(state);
}

void forget_interrupt() noexcept { requested.store(StopReason::none); }

}  // namespace opshost::lua
