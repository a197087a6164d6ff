#pragma once
// One function for each subcommand, each in a file of its name.
#include "host/cli/command.hpp"
#include "host/cli/run/run.hpp"
#include "host/cli/session.hpp"

namespace opshost::cli {

Command plan_command(const Modules& modules);
Command resume_command(const Modules& modules);
Command cleanup_command(const Modules& modules);
Command abandon_command(const Modules& modules);
Command describe_command(const Modules& modules);
Command preflight_command(const Modules& modules);
Command eval_command(const Modules& modules);
Command repl_command(const Modules& modules);
Command journal_copy_command(const Modules& modules);
Command shard_command(const Modules& modules);
Command version_command(const Modules& modules, const std::vector<Binding>& bindings);
/// These two tell of all commands. `commands` must outlive them.
Command completion_command(const Modules& modules, const std::vector<Command>& commands);
Command man_command(const std::vector<Command>& commands);

}  // namespace opshost::cli
