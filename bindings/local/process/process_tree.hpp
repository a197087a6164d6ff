#pragma once
// Finds all processes that belong to a program: its session, and all descendants.
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace opshost::local {

struct ProcessEntry {
  pid_t pid = 0;
  pid_t parent = 0;
  pid_t session = 0;
  std::uint64_t started = 0;  ///< in ticks since boot; distinguishes a process from a later one with the same pid
  std::string name;
};

/// Reads /proc: blocking. Excludes zombies and the leader. `known`: members found earlier; they stay members even if
/// their parents have ended.
std::vector<ProcessEntry> members_of(pid_t leader, const std::vector<ProcessEntry>& known);

/// nullopt: the process does not exist, or is a zombie.
std::optional<ProcessEntry> find_process(pid_t pid);

/// Signals each process, unless its pid now belongs to another one.
void signal_all(const std::vector<ProcessEntry>& members, int signal);

}  // namespace opshost::local
