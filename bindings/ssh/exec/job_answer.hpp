#pragma once
// Builds the requests to the job script on a host, and parses its answers.
#include <optional>
#include <string>
#include <vector>

#include "bindings/ssh/exec/jobs.hpp"

namespace opshost::ssh {

/// One request to the job script. Throws Error("usage.argument") for an invalid job name.
struct JobQuestion {
  JobQuestion(std::string verb, std::string name, const std::vector<std::string>& arguments = {});

  std::string verb;
  std::string name;
  std::string mark;  ///< a unique text at the start of the answer's line
  Command command;
};
/// Arguments for the verbs that start a job: its options, variables and command. The variables apply only to the job.
std::vector<std::string> begin_arguments(const Command& command, const RunOptions& options);

/// Why the host cannot run jobs: no place to write, or a missing program. "": it can.
std::string no_place(const JobQuestion& question, const CommandResult& answer);

struct JobAnswer {
  JobStatus status;
  std::optional<std::string> signal;  ///< "SIGKILL", if a signal ended it
  bool no_directory = false;          ///< it did not start, because `cwd` cannot be entered
  std::uint64_t output_size = 0;      ///< for an ended job: total size of its stdout
  std::uint64_t errors_size = 0;
  std::string full_folder;  ///< where the output is, if a full disk may have cut it
};
/// Removes the state line, and what the login printed before it, from the script's output. Throws
/// Error("ssh.job_unknown") if there is none; with maybe_applied if the job may have started.
JobAnswer take_answer(const Connection& connection, const JobQuestion& question, CommandResult& answer);

struct JobResult {
  CommandResult result;
  bool no_directory = false;
};
/// Converts the end of a job to the result of a command. Throws Error("ssh.job_unknown") if it has not ended.
/// A cut output raises only when the script reads it. With `has_on_line` it has done so: see throw_if_cut.
JobResult result_of(const Connection& connection, const JobQuestion& question, CommandResult answer, Size max_output,
                    bool has_on_line = false);
/// Throws Error("ssh.no_space") if a full disk may have cut the output.
void throw_if_cut(const Connection& connection, const std::string& name, const JobAnswer& job);
Error unknown_job(const Connection& connection, const std::string& name, const JobStatus& status);

/// Allowance for the state line and for text printed by the login, beside the requested output.
inline constexpr std::uint64_t kBesideOutput = std::uint64_t{64} * 1024;

}  // namespace opshost::ssh
