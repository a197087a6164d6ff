#pragma once
// A command whose stdout did not arrive as it was written must not end like a success.
#include <functional>
#include <string>
#include <vector>

#include "host/cli/binding.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

/// --unmasked and --masked, for the commands whose stdout is data.
std::vector<Option> mask_options();

/// While this object exists, a script ends when the reader of stdout has left, if `is_unchanged` returns true.
class ScriptOutput {
 public:
  /// `is_data`: stdout gets the masks of data, see docs/reference/help/output.md; otherwise those of a report.
  ScriptOutput(bool is_data, std::function<bool()> is_unchanged);
  ~ScriptOutput();
  ScriptOutput(const ScriptOutput&) = delete;
  ScriptOutput& operator=(const ScriptOutput&) = delete;
};

/// For what opshost itself prints: it is masked, and a failed write fails the command.
void treat_stdout_as_report();

/// The stdout of a procedure is a log: it is always masked, and never ends the run. Only with --json does a failed
/// write change the exit code. Without --json it throws Error("usage.option") after --unmasked.
void treat_stdout_as_log();

/// The result of a procedure as JSON, with the masks of data. Write it verbatim.
std::string json_of_result(const Value& result);

/// Writes the rest of stdout, reports its damage, and returns the exit code of the process.
int finish_stdout(int exit_code);

}  // namespace opshost::cli
