#pragma once
// A file that only this process sees, such as for the output of a program.
#include "host/runtime/base/os/descriptor.hpp"

namespace opshost {

/// In memory; before Linux 3.17, which cannot do that, in /tmp and deleted. Not inherited by programs. Empty, with
/// errno: it cannot be made.
Descriptor unnamed_file();

}  // namespace opshost
