#pragma once
// A question before every change, for the prompt of a site in production. The gate itself asks only before a `destroy`.
#include "host/runtime/gate/gate.hpp"

namespace opshost::gate {

/// Set it before any script runs. Empty: changes need no consent.
void ask_before_changes(Gate::Confirm consent);

/// The question that this change needs; nullptr: none.
const Gate::Confirm* question_before(const FunctionInfo& function, const Gate& gate);

/// The prompt has opened `subject` with sudo for reading. Its changes, and those of its parts, need this consent too.
void ask_before_changes_of(std::string subject, Gate::Confirm consent);

/// The question of ask_before_changes_of; nullptr: none. The changes of a procedure have their own access.
const Gate::Confirm* question_about(const std::string& subject, const Scope* scope);

}  // namespace opshost::gate
