#pragma once
// The static check before every run and plan: stdlib/internal/check/before_run.lua.
#include <optional>
#include <string>

#include "host/cli/session.hpp"

namespace opshost::cli {

/// Throws Error("script.library") if the script needs a module that a library no longer has, or whose copy in a script
/// folder is under a former path.
void refuse_missing_modules(const lua::ScriptSource& script, Runtime& runtime);

/// Reports findings before the script starts. A mistake that would end the run later ends it now; mere suspicions are
/// warnings. Returns the exit code, or nullopt to continue.
std::optional<int> refuse_mistakes(const lua::ScriptSource& script, const std::string& name,
                                   const SessionOptions& options, Runtime& runtime);

/// The option --unchecked, which skips this check.
Option unchecked_option(const std::shared_ptr<SessionOptions>& options);

}  // namespace opshost::cli
