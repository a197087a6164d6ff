#pragma once
// Errors of running a program, with the likely cause and what to do.
#include <string>
#include <vector>

#include "bindings/local/process/process.hpp"
#include "bindings/local/process/process_tree.hpp"
#include "bindings/local/process/spawn.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::local {

Error exit_error(const Command& command, const AcceptedCodes& accepted, const CommandResult& result);
Error signal_error(const Command& command, const CommandResult& result);
/// `timeout`: the timeout that expired; nullopt: the call was stopped for another reason.
Error stopped_error(const Command& command, std::optional<Duration> timeout, const StoppedCommand& stopped);
Error no_other_user_error(const std::string& wanted);
/// Reads the file system to find the cause. Blocking.
Error spawn_error(const SpawnRequest& request, const SpawnFailure& failure);

/// "pid 71 (java)"
std::string shown(const ProcessEntry& process);
/// "SIGKILL"; "signal 200" for a signal without a name.
std::string signal_name(int number);

}  // namespace opshost::local
