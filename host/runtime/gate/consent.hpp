#pragma once
// A question before every change, for the prompt of a site in production. The gate itself asks only before a `destroy`.
#include "host/runtime/gate/gate.hpp"

namespace opshost::gate {

/// Set it before any script runs. Empty: changes need no consent.
void ask_before_changes(Gate::Confirm consent);

/// The question that this change needs; nullptr: none.
const Gate::Confirm* question_before(const FunctionInfo& function, const Gate& gate);

}  // namespace opshost::gate
