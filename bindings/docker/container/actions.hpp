#pragma once
// Options for stopping, signalling, deleting and updating a container.
#include <cstdint>
#include <optional>
#include <string>

#include "host/runtime/declare/record.hpp"

namespace opshost::docker {

struct StopOptions {
  Duration grace = std::chrono::seconds(10);
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(StopOptions, "Options for stopping a container",
               (grace,
                "time between its stop signal (SIGTERM by default) and SIGKILL, in whole seconds; default is the "
                "container's own setting (--stop-timeout)"),
               (timeout, "timeout of the whole call; default is the connection's, or 60s, plus the grace"))

struct KillOptions {
  std::string signal = "SIGKILL";
};
OPSHOST_RECORD(KillOptions, "The signal to send", (signal, "\"SIGHUP\", \"SIGUSR1\", ..."))

struct DeleteOptions {
  bool force = false;
  bool volumes = false;
};
OPSHOST_RECORD(DeleteOptions, "Options for deleting a container", (force, "delete it even if it runs; it is killed"),
               (volumes,
                "delete its anonymous volumes too. Those of a container made by `recreate` have names, so they stay"))

struct UpdateOptions {
  std::optional<std::string> restart{};
  std::optional<Size> memory{};
  std::optional<Size> memory_swap{};
  std::optional<double> cpus{};
  std::optional<std::int64_t> cpu_shares{};
  std::optional<std::string> cpuset{};
  std::optional<std::int64_t> pids{};
};
OPSHOST_RECORD(UpdateOptions, "Settings of a container to change; the others stay as they are",
               (restart, "\"no\", \"always\", \"unless-stopped\", \"on-failure\" or \"on-failure:5\""),
               (memory, "memory limit; the engine can change a limit, but not remove it"),
               (memory_swap, "limit for memory and swap together"), (cpus, "CPU limit as a number of processors: 1.5"),
               (cpu_shares, "CPU weight relative to other containers; the default is 1024"),
               (cpuset, "processors that it may use: \"0-3,7\""),
               (pids, "limit for the number of processes and threads"))

/// Converts "on-failure:5" to the engine's format. Throws usage.argument.
Value restart_policy(const std::string& text);

/// Throws Error("usage.argument").
void check_update(const UpdateOptions& options);

}  // namespace opshost::docker
