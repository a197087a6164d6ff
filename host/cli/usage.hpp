#pragma once
#include "host/cli/command.hpp"

namespace opshost::cli {

/// What `opshost COMMAND --help` prints.
std::string usage_of(const Command& command);

}  // namespace opshost::cli
