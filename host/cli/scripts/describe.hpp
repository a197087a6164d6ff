#pragma once
// Describes a procedure without running it: `opshost describe`, and --help after a procedure's name.
#include <string>
#include <vector>

#include "host/cli/run/procedure_run.hpp"

namespace opshost::cli {

/// True if `words`, which follow the procedure's name, contain --help or -h, and not as the value of a parameter.
/// `words` must not contain options of opshost itself.
bool asks_for_help(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name,
                   const std::vector<std::string>& words);

/// Prints the procedure's parameters and `uses`, and the steps and questions found in its text and in the files it
/// loads. JSON under --json.
int show_description(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name,
                     const std::string& script_text, bool json);

}  // namespace opshost::cli
