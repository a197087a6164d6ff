#pragma once
// One change as one line of text, for reports, questions and `opshost show`.
#include <string>

#include "host/runtime/journal/history.hpp"

namespace opshost::journal {

/// Its description, or else the call with its whole command: `Container:exec("mysqladmin shutdown") on container db-1`.
std::string call_text(const Change& change);

/// The call, its state and its notes: `...: not confirmed, pid 4711`.
std::string change_text(const Change& change);

}  // namespace opshost::journal
