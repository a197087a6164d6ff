#pragma once
#include <string>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::journal {

/// Locks an open file against other processes until it is closed. False: another process has the lock. Throws
/// Error("journal.not_writable") if the file system has no locks (NFS without a lock service).
bool take_lock(const Descriptor& file, const std::string& path);

}  // namespace opshost::journal
