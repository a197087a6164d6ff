#pragma once
// A read that fails in a plan, after a planned change that may alter its result. The script gets an unknown and
// continues, so only the plan can report the error.
#include <string>

#include "host/runtime/plan/plan.hpp"

namespace opshost::gate {

/// Adds its remark. `error`: its whole text.
void note_failed_read(Plan& plan, const FunctionInfo& function, const journal::Intent& intent,
                      const std::string& error);

}  // namespace opshost::gate
