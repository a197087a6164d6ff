#pragma once
// An answer such as "rollback" needs the run from its start again, so another `opshost resume` replaces this process.
#include <span>
#include <string>
#include <vector>

namespace opshost::cli {

/// Call it before a resume leaves the directory in which its command line was typed.
void note_starting_folder();

/// Call it if the command line of a resume names no run, so that the next resume does not ask for one again.
void note_chosen_run();

void resume_at_exit(const std::string& run, const std::vector<std::string>& options);

/// For `opshost run --as-planned FILE`, whose further words are all options of `resume`, too.
void resume_with_same_options(const std::string& run);

/// Call it when the command has released the run. Returns if no resume was requested, or if it cannot be started.
void start_next_resume(std::span<char*> command_line);

}  // namespace opshost::cli
