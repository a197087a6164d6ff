#pragma once
// A new node without `acl` is open, which is allowed only below a node that everybody may read. ZooKeeper does not pass
// an access list on to children. Neither do we: a copy may lack the permission to write or delete, and lock everybody
// out.
#include <string>

#include "bindings/zk/operations.hpp"

namespace opshost::zk {

/// Throws Error("usage.argument") unless everybody may read the nearest existing node above `path`. With `may_exist`,
/// an existing node passes too, because nothing will be created. An undo or a clean-up only gets a warning.
Awaitable<void> check_may_be_open(Call& call, SessionPtr session, std::string path, bool may_exist);

/// The same for a node whose parent is known to be protected.
void refuse_open_node(Call& call, const Session& session, const std::string& path, const std::string& parent);

}  // namespace opshost::zk
