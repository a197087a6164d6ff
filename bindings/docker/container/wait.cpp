// Waits until a container reaches a state.
#include "bindings/docker/container/container.hpp"
#include "bindings/docker/container/list.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

/// How long a container with a restart policy must have run to count as running. After a crash it is the time after
/// which the engine itself regards a start as successful.
constexpr Duration kStableAfterStart = std::chrono::seconds(1);
constexpr Duration kStableAfterCrash = std::chrono::seconds(10);

std::string shown(const ContainerStatus& seen) {
  std::string text = "status " + seen.status;
  if (seen.health) text += ", health " + *seen.health;
  if (seen.exit_code) text += ", exit code " + std::to_string(*seen.exit_code);
  if (seen.restart_count > 0) text += ", restart count " + std::to_string(seen.restart_count);
  return text;
}

struct WaitTrouble {
  std::string message{};
};
OPSHOST_RECORD(WaitTrouble, "Why the engine could not wait", (message, ""))
struct WaitAnswer {
  std::int64_t status_code = 0;
  std::optional<WaitTrouble> error{};
};
OPSHOST_RECORD(WaitAnswer, "What a wait is answered with", (status_code, "the exit code"), (error, ""))

struct EngineClock {
  std::string system_time{};
};
OPSHOST_RECORD(EngineClock, "The engine's description of itself", (system_time, ""))

/// Time since `started_at` by the engine's clock, which may differ from ours. Zero if the engine does not tell.
Awaitable<Duration> time_since(Call& call, Connection& engine, std::string started_at) {
  const auto text = co_await engine.get(call, "/info");
  const auto now = parse_timestamp(parsed(engine.name(), [&] { return json::read<EngineClock>(text).system_time; }));
  const auto then = parse_timestamp(started_at);
  const std::chrono::duration<double> seconds(now && then ? std::max(*now - *then, 0.0) : 0.0);
  co_return std::chrono::duration_cast<Duration>(seconds);
}

/// Polls a container. Keeps the last state if the engine is unreachable for a while.
class Watch {
 public:
  Watch(Call& call, std::shared_ptr<Container> container, std::string what, const WaitOptions& options)
      : call_(call), container_(std::move(container)), what_(std::move(what)), options_(options) {}

  [[nodiscard]] const ContainerStatus& seen() const { return *seen_; }
  [[nodiscard]] bool probed() const { return probed_; }

  /// When the present run is no longer a short moment between two crashes. Call it while the container runs.
  Awaitable<TimePoint> stable_from() {
    if (!has_restart_policy_) co_return TimePoint();
    if (measured_start_ != seen_->started_at) {
      std::optional<Error> failed;
      Duration age{};
      try {
        age = co_await time_since(call_, *container_->engine(), seen_->started_at);
      } catch (const Error& error) {
        failed = error;
      }
      if (failed) co_await survive(*failed);
      const Duration needed = seen_->restart_count > 0 ? kStableAfterCrash : kStableAfterStart;
      // A short timeout must still be able to succeed.
      stable_from_ = Clock::now() - age + std::min(needed, options_.timeout / 2);
      measured_start_ = seen_->started_at;
    }
    co_return stable_from_;
  }

  /// The engine reported its end and exit code. The wait then succeeds even if the container has been deleted
  /// meanwhile.
  void ended_with(std::int64_t exit_code) { told_exit_code_ = exit_code; }

  Awaitable<void> look() {
    std::optional<Error> failed;
    try {
      const auto text = co_await container_->inspect_text(call_);
      const auto inspected = parsed(container_->engine()->name(), [&] { return inspection_of(text); });
      seen_ = inspected.status;
      probed_ = inspected.has_probe;
      has_restart_policy_ = inspected.has_restart_policy;
      away_.clear();
      // It runs again: that was the end of an earlier run.
      if (inspected.status.running) told_exit_code_.reset();
    } catch (const Error& error) {
      failed = error;
    }
    if (failed && failed->code() == "docker.not_found" && told_exit_code_) {
      seen_ = gone();
      failed.reset();
    }
    if (failed) co_await survive(*failed);
    call_.saw("container " + container_->name() + ": " + shown(*seen_));
  }

  Awaitable<void> pause(Duration at_most = Duration::max()) {
    co_await pause_for(call_, std::min(options_.every, at_most));
    if (call_.stop().stopped()) throw time_out();
  }

  /// Handles a failed request: waits if the engine may come back, otherwise throws.
  Awaitable<void> survive(const Error& failed) {
    if (seen_ && call_.stop().reason() == StopReason::timeout) throw time_out();
    if (!seen_ || !failed.is_retryable() || call_.stop().stopped()) throw Error(failed);
    away_ = failed.message();
    co_await pause();
  }

  [[nodiscard]] Error time_out() const {
    std::string message =
        "waited " + format_duration(options_.timeout) + " for " + what_ + "; last seen: " + shown(*seen_);
    if (!away_.empty()) message += "; since then the engine is unreachable: " + away_;
    return Error("wait.timeout", message).on(container_->engine()->name()).with(value_of(WaitSeen{*seen_}));
  }

 private:
  /// The last state, updated with the reported end.
  [[nodiscard]] ContainerStatus gone() const {
    ContainerStatus status{.status = "exited", .exit_code = told_exit_code_};
    status.started_at = seen_->started_at;
    status.restart_count = seen_->restart_count;
    return status;
  }

  Call& call_;
  std::shared_ptr<Container> container_;
  const std::string what_;
  const WaitOptions& options_;
  std::optional<ContainerStatus> seen_;
  bool probed_ = false;
  bool has_restart_policy_ = false;
  std::optional<std::string> measured_start_;  ///< the run that stable_from_ belongs to
  TimePoint stable_from_;
  std::optional<std::int64_t> told_exit_code_;
  std::string away_;  ///< why the engine is unreachable now; empty: it answers
};

}  // namespace

// The engine reports the end itself. The loop is for a container that was restarted meanwhile.
Awaitable<ContainerStatus> Container::wait_exited(Call& call, WaitOptions options) {
  Watch watch(call, shared_from_this(), "container " + name_ + " to exit", options);
  for (;;) {
    co_await watch.look();
    const std::string& status = watch.seen().status;
    if (!watch.seen().running && status != "restarting" && status != "created") co_return watch.seen();
    // A container that never ran has not exited; the engine would answer at once.
    if (status == "created") {
      co_await watch.pause();
      continue;
    }
    std::optional<Error> failed;
    try {
      net::HttpRequest request{.method = "POST", .target = path() + "/wait", .lasts = true};
      const auto text = co_await engine_->ask(call, std::move(request));
      const auto answer = parsed(engine_->name(), [&] { return json::read<WaitAnswer>(text); });
      if (!answer.error) watch.ended_with(answer.status_code);
    } catch (const Error& error) {
      failed = error;
    }
    if (call.stop().reason() == StopReason::timeout) throw watch.time_out();
    if (!failed) continue;
    if (failed->code() == "docker.not_found") failed = co_await container_not_found(call, engine_, name_, *failed);
    co_await watch.survive(*failed);
  }
}

Awaitable<ContainerStatus> Container::wait_running(Call& call, WaitOptions options) {
  Watch watch(call, shared_from_this(), "container " + name_ + " to run", options);
  for (;;) {
    const auto looked_at = Clock::now();
    co_await watch.look();
    Duration at_most = Duration::max();
    if (watch.seen().status == "running") {
      const auto stable_from = co_await watch.stable_from();
      if (looked_at >= stable_from) co_return watch.seen();
      at_most = std::max(std::chrono::ceil<Duration>(stable_from - Clock::now()), Duration::zero());
    }
    co_await watch.pause(at_most);
  }
}

Awaitable<ContainerStatus> Container::wait_healthy(Call& call, WaitOptions options) {
  Watch watch(call, shared_from_this(), "container " + name_ + " to be healthy", options);
  for (;;) {
    co_await watch.look();
    if (watch.seen().health == "healthy") co_return watch.seen();
    const bool has_health = watch.seen().health && *watch.seen().health != "none";
    // A container that never ran has no health state yet, even with a health check.
    if (!has_health && !watch.probed()) {
      throw Error(
          "docker.no_healthcheck",
          "container " + name_ + " has no health check; probe it with read, or check " + "its status with wait_running")
          .on(engine_->name());
    }
    co_await watch.pause();
  }
}

}  // namespace opshost::docker
