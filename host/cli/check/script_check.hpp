#pragma once
// Static checks of a script: for `opshost check`, and before every run and plan.
#include <optional>
#include <string>
#include <vector>

#include "host/cli/check/source/check.hpp"
#include "host/cli/session.hpp"

namespace opshost::cli {

/// Findings in the script. `name` is its name as the user typed it, `modules` the declarations to check against.
std::vector<SourceFinding> findings_in(const lua::ScriptSource& script, const std::string& name, lua::Vm& vm,
                                       const std::vector<ModuleInfo>& modules);

/// Reports findings before the script starts. A mistake that would end the run later ends it now; mere suspicions are
/// warnings. Returns the exit code, or nullopt to continue.
std::optional<int> refuse_mistakes(const lua::ScriptSource& script, const std::string& name,
                                   const SessionOptions& options, Runtime& runtime);

/// The option --unchecked, which skips this check.
Option unchecked_option(const std::shared_ptr<SessionOptions>& options);

}  // namespace opshost::cli
