#pragma once
// The state of a container, and options for waiting for one.
#include <cstdint>
#include <optional>
#include <string>

#include "host/runtime/declare/record.hpp"

namespace opshost::docker {

struct ContainerStatus {
  std::string status{};
  bool running = false;
  std::optional<std::int64_t> exit_code{};
  std::optional<std::string> health{};
  std::optional<std::string> health_output{};
  std::optional<std::int64_t> pid{};
  std::string started_at{};
  std::string finished_at{};
  std::int64_t restart_count = 0;
  bool oom_killed = false;
  std::optional<std::string> error{};
};
OPSHOST_RECORD(ContainerStatus, "State of a container",
               (status, "\"created\", \"running\", \"paused\", \"restarting\", \"exited\" or \"dead\""),
               (running, "true if it is running, paused or restarting"),
               (exit_code, "its last exit code, also while it is restarting; nil while it runs"),
               (health, "\"starting\", \"healthy\" or \"unhealthy\"; nil without a health check"),
               (health_output, "the last output of its health check"), (pid, "pid of its main process on the host"),
               (started_at, "time of its last start, in the engine's format; empty: never"),
               (finished_at, "time of its last exit; empty: never"),
               (restart_count, "number of restarts by its restart policy"),
               (oom_killed, "true: it was killed because memory ran out"), (error, "why its last start failed"))

struct WaitOptions {
  Duration timeout = std::chrono::seconds(60);
  Duration every = std::chrono::seconds(1);
};
OPSHOST_RECORD(WaitOptions, "Options for waiting", (timeout, "timeout; then wait.timeout is raised"),
               (every, "time between two polls"))

struct WaitSeen {
  ContainerStatus seen{};
};
OPSHOST_RECORD(WaitSeen, "The last state seen by a wait that timed out", (seen, "the last state"))

struct Inspection {
  ContainerStatus status{};
  bool has_probe = false;  ///< it has a health check
  bool has_restart_policy = false;
};

/// Parses the engine's description of a container. Throws like json::read.
Inspection inspection_of(const std::string& inspected);

}  // namespace opshost::docker
