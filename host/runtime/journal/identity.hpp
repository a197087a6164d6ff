#pragma once
#include "host/runtime/base/value.hpp"

namespace opshost::journal {

/// Who runs this process, and from where: {user, sudo_user, client, host, pid}. Unknown fields are left out.
Value identity();

/// The identity as one line: "alice (as root) from 10.0.0.7 on jump1".
std::string identity_text(const Value& identity);

}  // namespace opshost::journal
