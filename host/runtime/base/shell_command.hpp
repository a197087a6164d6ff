#pragma once
// How the line of ops.shell is started: in bash if the machine has it, otherwise in /bin/sh.
#include <string>
#include <vector>

namespace opshost {

enum class Pipelines : bool {
  usual,    ///< the last command decides
  checked,  ///< the line ends with an error when a pipeline succeeds although an earlier command of it has failed
};

/// The argv that runs the line. Journals, plans and recordings have only the line, so this may change freely.
/// Throws Error("usage.argument") for a pipeline that cannot be checked.
std::vector<std::string> shell_argv(const std::string& line, Pipelines pipelines);

}  // namespace opshost
