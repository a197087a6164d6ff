#include "host/runtime/runtime.hpp"

#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/lua/traceback.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/natives/test/test_natives.hpp"

namespace opshost {

Runtime::Runtime(lua::VmOptions options, std::vector<lua::ModuleEntry> modules)

    : modules_(std::move(modules)),
      vm_(std::move(options), modules_.names()),
      scheduler_(vm_.state()),
      watchdog_(scheduler_) {
  vm_.context() = {
      .modules = &modules_, .scheduler = &scheduler_, .runner = &scheduler_, .blocking = &blocking_, .gate = &gate_};
  lua::install_interrupt(vm_.state(), scheduler_);
  vm_.start(lua::add_natives);
}

// The order matters: first the fibers, which refer to the VM; then the VM, whose handles need the loop.
Runtime::~Runtime() {
  lua::remove_interrupt();
  lua::end_seam(vm_.state());
  scheduler_.drop_fibers();
  vm_.close();
}

void Runtime::begin_plan() {
  gate_.mode = gate::Mode::plan;
  vm_.guard_unknowns();
}

namespace {

/// Splits the position from Lua's own errors, which are strings such as "a.lua:3: text".
void split_position(Outcome& outcome) {
  const auto& message = outcome.error.message();
  const auto length = lua::position_length(message);
  if (length == 0 || !outcome.traceback.contains("  " + message.substr(0, length))) return;
  outcome.at = message.substr(0, length);
  outcome.error = Error("script.error", message.substr(length + 2));
}

/// Fills in the error, its position and its traceback.
void describe_failure(const fiber::Fiber& fiber, Outcome& outcome) {
  lua_State* thread = fiber.thread;
  outcome.error = lua::to_error(thread, -1);
  if (lua::is_error(thread, -1)) outcome.at = lua::error_position(thread, -1);
  outcome.traceback = lua::error_traceback(thread);
  if (outcome.at.empty() && outcome.error.code() == "script.error") split_position(outcome);
  // LuaJIT has no line for errors of its own code, such as "not enough memory".
  if (outcome.at.empty() && outcome.traceback.empty()) outcome.at = fiber.begun_at;
}

}  // namespace

// An interruption has priority over every other result.
Outcome Runtime::outcome_of(fiber::Fiber& fiber) {
  Outcome outcome;
  outcome.returned = fiber.returned;
  if (fiber.state == fiber::Fiber::State::ended && !fiber.returned) describe_failure(fiber, outcome);
  if (const int signal = watchdog_.interrupted_by(); signal != 0) {
    if (outcome.error.code() != "interrupted") outcome.error = Error("interrupted", "interrupted");
    outcome.returned = false;
    outcome.exit_code = 128 + signal;
  } else if (!outcome.returned) {
    outcome.exit_code = exit_code_of(outcome.error);
  }
  return outcome;
}

Outcome Runtime::run_function(const std::vector<std::string>& arguments,
                              const std::function<void(lua_State*, int)>& on_return) {
  lua_State* main = vm_.state();
  vm_.set_arguments(arguments);
  for (const auto& argument : arguments) lua_pushlstring(main, argument.data(), argument.size());
  return run_prepared(static_cast<int>(arguments.size()), on_return);
}

Outcome Runtime::run_prepared(int arguments, const std::function<void(lua_State*, int)>& on_return) {
  auto& fiber = scheduler_.spawn(nullptr, vm_.state(), arguments);
  lua_pushvalue(fiber.thread, 1);
  fiber.begun_at = lua::function_position(fiber.thread);
  scheduler_.run_until_ended(fiber);
  auto outcome = outcome_of(fiber);
  if (outcome.returned && on_return) on_return(fiber.thread, lua_gettop(fiber.thread));
  if (!scheduler_.stopped_now()) scheduler_.discard(fiber);
  return outcome;
}

Outcome Runtime::run_text(const std::string& text, const std::string& chunk_name,
                          const std::vector<std::string>& arguments,
                          const std::function<void(lua_State*, int)>& on_return) {
  vm_.collect_if_wanted(vm_.state());
  if (!lua::load_chunk(vm_.state(), text, chunk_name)) {
    Outcome outcome;
    const auto problem = lua::to_error(vm_.state(), -1);
    outcome.error = problem.code() == "script.memory" ? problem : Error("script.syntax", problem.message());
    outcome.exit_code = exit_code_of(outcome.error);
    lua_pop(vm_.state(), 1);
    return outcome;
  }
  return run_function(arguments, on_return);
}

}  // namespace opshost
