#pragma once
#include <sys/resource.h>

#include <optional>

namespace opshost {

/// Raises the soft limit of open descriptors to the hard limit. A login shell's 1024 are too few for many connections.
/// Only on the loop's thread.
void raise_descriptor_limit();
/// The limit before raise_descriptor_limit(), for child processes: some allocate a table of that size or use select(2).
/// nullopt: the limit was not changed. Only on the loop's thread.
std::optional<rlimit> descriptor_limit_before();

}  // namespace opshost
