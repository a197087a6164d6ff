#pragma once
// Calls as plans, messages and the picture of a run show them: without the arguments of a `sensitive` step.
#include <string>

#include "host/runtime/base/value.hpp"
#include "host/runtime/journal/journal.hpp"

namespace opshost::gate {

/// Each argument as "***". `path`, the file or node that the call is about, stays: it is part of the call's place.
ValueList hidden_arguments(const ValueList& arguments, const std::string& path);

/// The intent's call with these arguments, as call_text has it.
std::string shown_call(const journal::Intent& intent, const ValueList& arguments);
inline std::string shown_call(const journal::Intent& intent) { return shown_call(intent, intent.arguments); }

}  // namespace opshost::gate
