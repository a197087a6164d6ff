#include "host/runtime/base/os/crash_message.hpp"

#include <poll.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <exception>
#include <initializer_list>
#include <new>
#include <system_error>

#include "host/runtime/base/exit_codes.hpp"

namespace opshost {

namespace {

struct CrashSignal {
  int number;
  std::string_view cause;
};

constexpr std::array kCrashSignals{
    CrashSignal{SIGABRT, "an internal check failed (SIGABRT)"}, CrashSignal{SIGSEGV, "invalid memory access (SIGSEGV)"},
    CrashSignal{SIGBUS, "invalid memory access (SIGBUS)"}, CrashSignal{SIGFPE, "arithmetic error (SIGFPE)"},
    CrashSignal{SIGILL, "illegal instruction (SIGILL)"}};

/// Plain data, because a signal handler may neither allocate nor lock.
struct CrashFacts {
  int terminal = -1;
  termios terminal_mode{};
  std::array<char, 128> run{};  ///< ends with a zero byte
  std::terminate_handler usual_terminate = nullptr;
};
CrashFacts crash_facts;

/// Gives up if stderr takes nothing for a second: a crashed process must not keep its locks.
void write_in_crash(std::initializer_list<std::string_view> parts) {
  constexpr int kPatienceMs = 1000;
  for (const auto part : parts) {
    pollfd wanted{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&wanted, 1, kPatienceMs) != 1 || ::write(STDERR_FILENO, part.data(), part.size()) < 0) return;
  }
}

/// In the background the terminal belongs to the shell.
bool owns_terminal(int descriptor) { return ::tcgetpgrp(descriptor) == ::getpgrp(); }

void write_last_words(std::initializer_list<std::string_view> parts) {
  if (owns_terminal(crash_facts.terminal)) ::tcsetattr(crash_facts.terminal, TCSANOW, &crash_facts.terminal_mode);
  // Shows the cursor, and ends the bracketed paste mode of the prompt.
  if (owns_terminal(STDERR_FILENO)) write_in_crash({"\x1b[?25h\x1b[?2004l\r\n"});
  write_in_crash(parts);
  if (const std::string_view run = crash_facts.run.data(); !run.empty()) {
    write_in_crash({"The journal of the run is kept, and a procedure can be resumed.\n  what was done: opshost show ",
                    run, "\n  to continue: opshost resume ", run, "\n"});
  }
}

void explain_crash(int number) {
  write_last_words({"opshost: crashed: ", std::ranges::find(kCrashSignals, number, &CrashSignal::number)->cause,
                    ". This is a bug in opshost.\n"
                    "Please report it with the lines above, the command line, and the output of `opshost version`.\n"});
  // SA_RESETHAND has restored the default action.
  (void)::raise(number);
}

/// What the system has refused, if that is the cause of the uncaught exception; else empty.
std::string_view refused_resource() {
  try {
    if (const auto uncaught = std::current_exception()) std::rethrow_exception(uncaught);
  } catch (const std::bad_alloc&) {
    return "more memory; free some, or raise `ulimit -v` and `ulimit -d`";
  } catch (const std::system_error& failure) {
    if (failure.code() == std::errc::resource_unavailable_try_again)
      return "another thread; raise `ulimit -v`, `ulimit -d` or `ulimit -u`";
  } catch (...) {
    return {};
  }
  return {};
}

[[noreturn]] void explain_uncaught() {
  const auto refused = refused_resource();
  if (refused.empty()) crash_facts.usual_terminate();
  write_last_words({"opshost: stopped, because the system refuses it ", refused, "\n"});
  ::_exit(static_cast<int>(ExitCode::script_error));
}

}  // namespace

void explain_crashes() {
  crash_facts.usual_terminate = std::set_terminate(explain_uncaught);
  for (const int descriptor : {STDIN_FILENO, STDERR_FILENO}) {
    if (!owns_terminal(descriptor) || ::tcgetattr(descriptor, &crash_facts.terminal_mode) != 0) continue;
    crash_facts.terminal = descriptor;
    break;
  }
  // After a stack overflow the handler needs another stack. Only the main thread has one.
  static std::array<char, std::size_t{64} << 10U> spare_stack;
  const stack_t stack{.ss_sp = spare_stack.data(), .ss_flags = 0, .ss_size = spare_stack.size()};
  ::sigaltstack(&stack, nullptr);
  struct sigaction action{};
  action.sa_handler = explain_crash;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_ONSTACK);
  // A closed stderr must not turn the crash into a SIGPIPE.
  sigemptyset(&action.sa_mask);
  sigaddset(&action.sa_mask, SIGPIPE);
  for (const auto& crash : kCrashSignals) {
    struct sigaction before{};
    ::sigaction(crash.number, &action, &before);
    // A sanitizer's own handler says more.
    if (before.sa_handler != SIG_DFL) ::sigaction(crash.number, &before, nullptr);
  }
}

void remove_crash_signals(sigset_t& signals) {
  for (const auto& crash : kCrashSignals) sigdelset(&signals, crash.number);
}

void name_run_in_crashes(std::string_view id) {
  crash_facts.run.fill('\0');
  id.copy(crash_facts.run.data(), crash_facts.run.size() - 1);
}

}  // namespace opshost
