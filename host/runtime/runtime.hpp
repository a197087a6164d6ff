#pragma once
// All parts of one run: VM, loop, watchdog, blocking threads, gate.
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/watchdog.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost {

/// The result of a chunk.
struct Outcome {
  bool returned = false;
  Error error{"", ""};      ///< the raised error
  std::string at{};         ///< where
  std::string traceback{};  ///< the script's frames
  int exit_code = 0;        ///< as the exit-code table says
};

class Runtime {
 public:
  Runtime(lua::VmOptions options, std::vector<lua::ModuleEntry> modules);
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  [[nodiscard]] lua::Vm& vm() { return vm_; }
  [[nodiscard]] lua::ModuleList& modules() { return modules_; }
  [[nodiscard]] fiber::Scheduler& scheduler() { return scheduler_; }
  [[nodiscard]] gate::Gate& gate() { return gate_; }
  [[nodiscard]] fiber::Watchdog& watchdog() { return watchdog_; }

  /// Switches to plan mode: reads are made, changes are only listed in gate().plan. Call it before the script runs.
  void begin_plan();

  /// Runs the function on top of the main stack (popped) in a new fiber with `arguments`. `on_return` finds the results
  /// on that fiber's stack.
  Outcome run_function(const std::vector<std::string>& arguments,
                       const std::function<void(lua_State* thread, int results)>& on_return = nullptr);

  /// The same, but the function's `arguments` values follow it on the main stack and may have any type.
  Outcome run_prepared(int arguments, const std::function<void(lua_State* thread, int results)>& on_return = nullptr);

  /// Loads and runs a text. A syntax error is returned as an outcome.
  Outcome run_text(const std::string& text, const std::string& chunk_name, const std::vector<std::string>& arguments,
                   const std::function<void(lua_State* thread, int results)>& on_return = nullptr);

 private:
  Outcome outcome_of(fiber::Fiber& fiber);

  lua::ModuleList modules_;  // must outlive the Lua state, whose functions use it
  lua::Vm vm_;
  fiber::Scheduler scheduler_;
  fiber::Watchdog watchdog_;
  BlockingThreads blocking_;
  gate::Gate gate_;
};

}  // namespace opshost
