#pragma once
// The access list of a new node without `acl`. ZooKeeper passes none on to children, so a node that is deleted and
// created again, as by an undo, would be open to everybody.
#include <optional>
#include <string>

#include "bindings/zk/operations.hpp"

namespace opshost::zk {

/// The parent's list, or "open" if everybody may read the parent and create children there. A copy of such a list may
/// lack the permission to write, and a client without a login could never repair that.
Acl default_acl_below(const Acl& parent);

/// The same for the nearest existing node above `path`. Throws Error("usage.argument") if the servers hide its list.
/// With `may_exist`, it returns nullopt instead if the node exists, because nothing will be created.
Awaitable<std::optional<Acl>> default_acl(Call& call, SessionPtr session, std::string path, bool may_exist);

}  // namespace opshost::zk
