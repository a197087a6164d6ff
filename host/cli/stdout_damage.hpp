#pragma once
// A command whose stdout did not arrive as it was written must not end like a success.
#include <functional>
#include <vector>

#include "host/cli/binding.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

/// --unmasked and --masked, for the commands whose stdout is data.
std::vector<Option> mask_options();

/// The stdout of a plain script or of `eval`. While this object exists, the script ends when the reader has left, if
/// `is_unchanged` returns true.
class ScriptOutput {
 public:
  ScriptOutput(OutputKind kind, std::function<bool()> is_unchanged);
  ~ScriptOutput();
  ScriptOutput(const ScriptOutput&) = delete;
  ScriptOutput& operator=(const ScriptOutput&) = delete;
};

/// The stdout of a procedure is a log: it is always masked, and never ends the run or changes its exit code. Throws
/// Error("usage.option") after --unmasked.
void treat_stdout_as_log();

/// Writes the rest of stdout, reports its damage, and returns the exit code of the process.
int finish_stdout(int exit_code);

}  // namespace opshost::cli
