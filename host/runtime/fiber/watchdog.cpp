#include "host/runtime/fiber/watchdog.hpp"

#include <unistd.h>

#include <string_view>

#include "host/runtime/base/os/unblocked_descriptor.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::fiber {

namespace {

using namespace std::chrono_literals;

/// Interval of the checks. A script may exceed its deadline by 100 ms at most.
constexpr auto kTick = 25ms;
constexpr auto kAnswerWithin = 1s;

bool is_ignored(int number) {
  struct sigaction now{};
  return sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

/// Signals that end the run or this thread. Ignored signals (nohup, `sh -c "opshost ... &"`) are left out: a blocked
/// signal is delivered to sigwait even if it is ignored.
sigset_t watched_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGUSR1);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    if (!is_ignored(number)) sigaddset(&set, number);
  }
  return set;
}

/// Removes pending signals: the first one has already ended the run.
void drop_pending_signals(const sigset_t& set) {
  const timespec at_once{};
  while (sigtimedwait(&set, nullptr, &at_once) > 0) {
  }
}

/// Writes directly, without waiting for the reader: the log may be what hangs.
void say(std::string_view text) { UnblockedDescriptor(STDERR_FILENO).write(text); }

timespec to_timespec(Duration duration) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(duration);
  return {seconds.count(), (duration - seconds).count()};
}

Duration time_of(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

Watchdog::Watchdog(Scheduler& scheduler) : scheduler_(scheduler), watched_(watched_signals()) {
  pthread_getcpuclockid(pthread_self(), &loop_clock_);
  pthread_sigmask(SIG_BLOCK, &watched_, &mask_before_);
  scheduler_.heartbeat().wake_watchdog = [this] { wake(); };
  thread_ = std::thread([this] { watch(); });
}

Watchdog::~Watchdog() {
  ending_.store(true);
  wake();
  thread_.join();
  scheduler_.heartbeat().wake_watchdog = nullptr;
  if (signal_.load() != 0) drop_pending_signals(watched_);
  pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
}

void Watchdog::wake() { pthread_kill(thread_.native_handle(), SIGUSR1); }

// Returns a signal's number, or -1 if the next check is due. While no Lua runs there is nothing to check, and ticks
// would be all the CPU time of a run that waits for hours. The watchdog sleeps only after a whole tick without Lua, so
// a busy loop does not pay for a wake-up at each resume.
int Watchdog::wait_for_signal() {
  auto& heartbeat = scheduler_.heartbeat();
  const auto before = heartbeat.resumes.load(std::memory_order_relaxed);
  const auto tick = to_timespec(kTick);
  int number = sigtimedwait(&watched_, nullptr, &tick);
  if (number > 0 || kill_at_ != kNoDeadline || heartbeat.resumes.load(std::memory_order_relaxed) != before) {
    return number;
  }
  heartbeat.watchdog_sleeps.store(true);
  if (!heartbeat.in_script.load()) number = sigwaitinfo(&watched_, nullptr);
  heartbeat.watchdog_sleeps.store(false);
  return number;
}

void Watchdog::watch() {
  while (!ending_.load()) {
    const int number = wait_for_signal();
    // At a signal, and at each tick of a script that computes without waiting.
    standard_output().write_collected();
    {
      const std::lock_guard lock(asking_);
      if (number == SIGINT || number == SIGTERM || number == SIGHUP) on_signal(number);
      look_at_script();
    }
    end_process_unless_answered();
  }
}

void Watchdog::on_interrupt(std::function<void()> react) {
  const std::lock_guard lock(asking_);
  react_ = std::move(react);
  reacting_ = false;
}

bool Watchdog::is_reacted_to(int number) {
  if (number != SIGINT || !react_ || reacting_) return false;
  reacting_ = true;
  asio::post(scheduler_.io(), [this] {
    std::function<void()> react;
    {
      const std::lock_guard lock(asking_);
      if (std::exchange(reacting_, false)) react = react_;
    }
    if (react) react();
  });
  return true;
}

void Watchdog::on_signal(int number) {
  if (is_reacted_to(number)) return;
  const bool at_prompt = at_prompt_.load();  // read it first: the loop leaves the prompt as soon as it gets the stop
  const bool first = signal_.exchange(number) == 0;
  ++asked_;
  if (first) {
    lua::request_interrupt(StopReason::interrupted);
    asio::post(scheduler_.io(), [this] {
      if (interrupted_by() != 0)
        scheduler_.interrupt_all(kInterruptGrace);  // else forget_interrupt() was called meanwhile
    });
    if (at_prompt) return;
    standard_error().write(
        "\nopshost: interrupted; changes in flight get 10 s to answer, clean-ups run. Interrupt again to stop now.\n");
    return;
  }
  if (kill_at_ == kNoDeadline) kill_at_ = Clock::now() + kAnswerWithin;
  asio::post(scheduler_.io(), [this, asked = asked_] {
    answered_.store(asked);
    scheduler_.stop_now();
  });
}

bool Watchdog::forget_interrupt() {
  const std::lock_guard lock(asking_);
  if (signal_.load() != SIGINT || asked_ != forgotten_ + 1) return false;
  forgotten_ = asked_;
  signal_.store(0);
  scheduler_.forget_interrupt();
  lua::forget_interrupt();
  return true;
}

void Watchdog::end_process_unless_answered() {
  if (Clock::now() < kill_at_) return;
  if (answered_.load() == asked_) {
    kill_at_ = kNoDeadline;
    return;
  }
  say("opshost: the script does not respond and was killed. Its journal is intact.\n");
  ::_exit(128 + signal_.load());
}

void Watchdog::look_at_script() {
  auto& heartbeat = scheduler_.heartbeat();
  const auto resumes = heartbeat.resumes.load(std::memory_order_relaxed);
  const auto now = Clock::now();
  const auto used = time_of(loop_clock_);
  if (resumes != resumes_seen_ || !heartbeat.in_script.load(std::memory_order_acquire)) {
    resumes_seen_ = resumes;
    running_since_ = used;
    return;
  }
  // A script that only waits for the CPU is on its way to its clean-ups, which an interruption would skip.
  constexpr auto kSpinning = std::chrono::milliseconds(20);
  if (signal_.load() != 0 && used - running_since_ >= kSpinning) lua::request_interrupt(StopReason::interrupted);
  const auto deadline = heartbeat.deadline_ns.load(std::memory_order_relaxed);
  if (deadline != 0 && now.time_since_epoch().count() >= deadline) lua::request_interrupt(StopReason::deadline);
}

}  // namespace opshost::fiber
