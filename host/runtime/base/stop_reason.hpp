#pragma once
#include <cstdint>

namespace opshost {

/// Why a call is stopped before its answer arrived.
enum class StopReason : std::uint8_t {
  none,
  timeout,      ///< the call's own `timeout`
  deadline,     ///< an enclosing ops.deadline, or the run's
  cancelled,    ///< a sibling failed, or the script stopped it
  interrupted,  ///< Ctrl-C, SIGTERM or SIGHUP
};

}  // namespace opshost
