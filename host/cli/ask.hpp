#pragma once
// Waits for a person while the loop runs, so that connections stay alive.
#include <functional>
#include <string>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

/// Asks at the terminal until the answer is yes or no. Throws Error("answer.needed") without a terminal,
/// Error("cancelled") if the call is stopped.
Awaitable<bool> confirm_in_loop(Call& call, std::string question);

/// The same between two calls, while the loop runs. False also if the run is interrupted, `is_over` returns true, or
/// there is no terminal.
bool confirm_at_rest(fiber::Scheduler& scheduler, const std::string& question, const std::function<bool()>& is_over);

/// Runs the loop until `descriptor` is readable or closed, the terminal has another size, the run is interrupted, or
/// `is_over` returns true. `came_back` is called if the process was stopped (Ctrl-Z) and goes on; the wait ends then,
/// too.
void wait_for_input(fiber::Scheduler& scheduler, int descriptor, const std::function<void()>& came_back = nullptr,
                    const std::function<bool()>& is_over = nullptr);

/// Runs the loop until the terminal has shown all of the output. False: the run was interrupted, or `is_over` returned
/// true; the rest is dropped.
bool wait_for_reader(fiber::Scheduler& scheduler, Output& output, const std::function<bool()>& is_over);

}  // namespace opshost::cli
