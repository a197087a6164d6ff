#pragma once
// The message of a process that dies of a bug in C++: a failed assertion, an uncaught exception, a bad address.
#include <signal.h>

#include <string_view>

namespace opshost {

/// From now on a crash restores the terminal and prints the message. The process still dies of its signal, so that a
/// core dump is written. A lack of memory or threads is no bug, and ends it with an exit code. Call it before any
/// thread starts.
void explain_crashes();

/// Removes the signals that explain_crashes() handles.
void remove_crash_signals(sigset_t& signals);

/// The message names this run.
void name_run_in_crashes(std::string_view id);

}  // namespace opshost
