#pragma once
// Single requests to an ensemble. Paths are those of the script, below the chroot.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/zk/connection/session.hpp"

namespace opshost::zk {

using SessionPtr = std::shared_ptr<Session>;

// All of these functions throw Error with one of these codes, and with those named at the function:
//   usage.argument       invalid path or access list; that of a parent is hidden (see default_acl.hpp)
//   zk.not_found         the node or its parent does not exist; the message names the nearest existing node
//   zk.no_auth           the node's access list does not allow the request
//   zk.unreachable       no server accepted us
//   zk.session_expired   the servers ended our session while the call waited
//   zk.connection_lost   only changes: the answer was lost, the change may have been applied
//   zk.server            any other error answer
// If a change takes several requests, maybe_applied is also true when some of them succeeded before the error.

Awaitable<Node> get_node(Call& call, SessionPtr session, std::string path);
/// nullopt if it does not exist.
Awaitable<std::optional<Node>> find_node(Call& call, SessionPtr session, std::string path);
Awaitable<std::optional<NodeStat>> node_exists(Call& call, SessionPtr session, std::string path);
/// The names of the children, sorted.
Awaitable<std::vector<std::string>> get_children(Call& call, SessionPtr session, std::string path);
Awaitable<std::vector<AclEntry>> get_acl(Call& call, SessionPtr session, std::string path);
/// Also throws zk.bad_version, zk.too_large.
Awaitable<NodeStat> set_node(Call& call, SessionPtr session, std::string path, std::string data, SetOptions options);
Awaitable<void> set_acl(Call& call, SessionPtr session, std::string path, Acl acl, SetOptions options);
/// Returns the path of the new node. With `tagged`, a name that already has a tag keeps it. Also throws zk.exists,
/// zk.ephemeral_parent, zk.invalid_acl, zk.too_large.
Awaitable<std::string> create_node(Call& call, SessionPtr session, std::string path, std::string data,
                                   CreateOptions options);
/// False if the node did not exist. Also throws zk.not_empty, zk.bad_version.
Awaitable<bool> delete_node(Call& call, SessionPtr session, std::string path, std::optional<std::int32_t> version);
/// Creates the missing nodes of the path, all empty.
Awaitable<void> ensure_path(Call& call, SessionPtr session, std::string path, std::optional<Acl> acl);
/// Later reads from our server are at least as new as this call.
Awaitable<void> sync(Call& call, SessionPtr session, std::string path);

/// The path as the servers know it, with the chroot. `sequential`: the server appends a number, so a final "/" is kept.
std::string full_path(const Session& session, const std::string& path, bool sequential = false);
/// Throws Error("zk.too_large") if the servers would refuse the request.
void check_size(const Session& session, const Asked& asked, std::size_t bytes);
/// The answer as an Error with its target. For a missing node it suggests the nearest existing name.
Awaitable<Error> explain(Call& call, SessionPtr session, int code, Asked asked);

}  // namespace opshost::zk
