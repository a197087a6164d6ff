#pragma once
// The time of scripts, their timers and their journal. In a run under `opshost test` it is virtual: it stands still
// until every fiber waits, and then jumps to the next timer. Clients of bindings and the watchdog use the real Clock.
#include "host/runtime/base/time.hpp"

namespace opshost {

struct VirtualClock {
  TimePoint now;
  std::chrono::system_clock::time_point date;
};

/// Set before the first script runs, and never unset; nullopt: time is real. Only the loop's thread advances it.
inline std::optional<VirtualClock> virtual_clock;

inline TimePoint script_now() { return virtual_clock ? virtual_clock->now : Clock::now(); }
inline std::chrono::system_clock::time_point script_date() {
  return virtual_clock ? virtual_clock->date : std::chrono::system_clock::now();
}

}  // namespace opshost
