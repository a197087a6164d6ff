#pragma once
// The VM's interface to the scheduler (fiber::Scheduler), which runs its coroutines.
#include <cstdint>
#include <lua.hpp>
#include <string>

#include "host/runtime/base/stop_reason.hpp"

namespace opshost::lua {

class ScriptRunner {
 public:
  /// The script that runs now.
  struct Running {
    lua_State* thread = nullptr;  ///< nullptr: none runs
    std::string begun_at{};       ///< where its function begins, "script.lua:12"
  };
  enum class Verdict : std::uint8_t {
    stop,   ///< the running script must stop now
    later,  ///< the script is in a clean-up, or none runs: keep the request
    none,   ///< drop the request: it was for another script, or the deadline's block has ended
  };

  ScriptRunner() = default;
  ScriptRunner(const ScriptRunner&) = delete;
  ScriptRunner& operator=(const ScriptRunner&) = delete;

  [[nodiscard]] virtual Running running() const = 0;
  /// Decides whether a stop requested by another thread applies to the running script.
  [[nodiscard]] virtual Verdict judge(StopReason requested) const = 0;
  /// Pushes the stop error for the running script. May raise (memory).
  virtual void push_stop(lua_State* state, StopReason requested) const = 0;

 protected:
  ~ScriptRunner() = default;
};

}  // namespace opshost::lua
