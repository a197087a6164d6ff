#include "host/cli/repl/shell.hpp"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <boost/asio/signal_set.hpp>
#include <memory>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"

namespace opshost::cli {

namespace {

/// Lets this process take the terminal back while another one has it: the kernel would stop it otherwise.
class TerminalTaker {
 public:
  TerminalTaker() {
    sigset_t output;
    sigemptyset(&output);
    sigaddset(&output, SIGTTOU);
    pthread_sigmask(SIG_BLOCK, &output, &before_);
    tcgetattr(STDIN_FILENO, &mode_);
  }
  ~TerminalTaker() {
    take();
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }
  TerminalTaker(const TerminalTaker&) = delete;
  TerminalTaker& operator=(const TerminalTaker&) = delete;

  void take() const {
    tcsetpgrp(STDIN_FILENO, getpgrp());
    tcsetattr(STDIN_FILENO, TCSADRAIN, &mode_);
  }

 private:
  sigset_t before_{};
  termios mode_{};
};

/// Starts a program in a process group of its own, which gets the terminal before the program runs. Returns the errno
/// of a failure. `input` becomes its stdin.
int spawn_in_group(std::vector<std::string> words, bool gets_terminal, int input, pid_t& child) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (gets_terminal) posix_spawn_file_actions_addtcsetpgrp_np(&actions, STDIN_FILENO);
  if (input != STDIN_FILENO) posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t all;
  sigfillset(&all);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);

  const std::string program = words.front();
  words.front().erase(0, program.rfind('/') + 1);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const int failure = posix_spawn(&child, program.c_str(), &actions, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return failure;
}

pid_t start_in_foreground(const std::vector<std::string>& argv, int input) {
  keep_exit_codes();
  pid_t child = 0;
  // Without job control there is no terminal to give away.
  const int failure = spawn_in_group(argv, true, input, child) == 0 ? 0 : spawn_in_group(argv, false, input, child);
  if (failure != 0) throw Error("local.system", "cannot start " + argv.front() + ": " + errno_text(failure));
  return child;
}

/// Runs the loop until the child has ended or was stopped. Returns its wait status.
int wait_for_news(fiber::Scheduler& scheduler, pid_t child) {
  const auto is_told = std::make_shared<bool>(false);
  int status = 0;
  while (true) {
    *is_told = false;
    asio::signal_set signals(scheduler.io(), SIGCHLD);
    signals.async_wait([is_told](const boost::system::error_code&, int) { *is_told = true; });
    if (waitpid(child, &status, WNOHANG | WUNTRACED) != 0) return status;
    scheduler.run_until([&] { return *is_told || scheduler.interrupted(); });
    if (!scheduler.interrupted()) continue;
    kill(-child, SIGHUP);  // this process has to end: SIGTERM, or the terminal is gone
    return 0;
  }
}

/// Ctrl-Z stops opshost, too, as it would with a child in its own group. Returns when both continue.
void stop_with(pid_t child, const TerminalTaker& taker) {
  taker.take();
  kill(0, SIGTSTP);
  tcsetpgrp(STDIN_FILENO, child);
  kill(-child, SIGCONT);
}

int exit_code_in(int status) {
  constexpr int kSignalled = 128;
  return WIFSIGNALED(status) ? kSignalled + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

int run_in_shell(fiber::Scheduler& scheduler, const std::string& line) {
  const TerminalTaker taker;
  const pid_t child = start_in_foreground({"/bin/sh", "-c", line}, STDIN_FILENO);
  int status = wait_for_news(scheduler, child);
  while (WIFSTOPPED(status)) {
    stop_with(child, taker);
    status = wait_for_news(scheduler, child);
  }
  return exit_code_in(status);
}

Awaitable<int> run_in_foreground(Call& call, std::vector<std::string> argv, int input) {
  const TerminalTaker taker;
  asio::signal_set signals(call.executor(), SIGCHLD);
  const pid_t child = start_in_foreground(argv, input);
  const auto on_stop = call.stop().on_stop([child] { kill(-child, SIGHUP); });
  int status = 0;
  while (true) {
    if (waitpid(child, &status, WNOHANG | WUNTRACED) == 0) {
      co_await signals.async_wait(asio::use_awaitable);
    } else if (WIFSTOPPED(status)) {
      stop_with(child, taker);
    } else {
      co_return exit_code_in(status);
    }
  }
}

}  // namespace opshost::cli
