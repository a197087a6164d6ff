#pragma once
// A small module as a binding would declare it, for the tests of the check.
#include <span>

#include "host/runtime/base/description.hpp"

namespace opshost::docs::sample {

/// "machine": read, run, wait_idle, open; a handle Job; records, a choice and errors. Lives as long as the process.
std::span<const ModuleInfo> modules();

}  // namespace opshost::docs::sample
