#pragma once
// Starts a program with fork and exec, safely in a process with threads.
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "bindings/local/accounts.hpp"
#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::local {

struct SpawnRequest {
  std::vector<std::string> argv;
  std::vector<std::string> candidates;   ///< program files to try, in this order
  std::vector<std::string> environment;  ///< the complete environment, as NAME=value
  std::string cwd;                       ///< empty: unchanged
  std::optional<Account> account;        ///< user to switch to; nullopt: unchanged
  bool feeds_stdin = false;              ///< false: stdin is /dev/null
};

/// A child with its own session and process group, both identified by its pid. Our ends of its pipes are non-blocking.
struct Spawned {
  pid_t pid = 0;
  Descriptor stdin_pipe;
  Descriptor stdout_pipe;
  Descriptor stderr_pipe;
  Descriptor report;  ///< for spawn_failure
};

enum class SpawnStage : int { session, descriptors, account, cwd, exec };
struct SpawnFailure {
  SpawnStage stage = SpawnStage::exec;
  int error = 0;
};

/// Forks and returns at once, without waiting for the exec. Throws Error("local.system") if no pipe or process is
/// available.
Spawned spawn(SpawnRequest request);

/// After the child's end: why the program did not start. nullopt: it started.
std::optional<SpawnFailure> spawn_failure(const Descriptor& report);

}  // namespace opshost::local
