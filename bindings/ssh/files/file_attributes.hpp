#pragma once
// ACLs, SELinux labels and extended attributes of files on a host. SFTP has no access to them, so programs do.
#include <memory>
#include <string>

#include "bindings/ssh/files/access.hpp"
#include "bindings/ssh/transport/connection.hpp"

namespace opshost::ssh {

struct AttributeCopy {
  AccessOptions access{};
  std::string target{};
  std::string replacement{};
  std::shared_ptr<EarlyChannel> channel{};  ///< may be nullptr
};

/// Gives `replacement` the attributes of `target`, and checks them. With an ACL this also changes its mode. Throws
/// Error("ssh.attributes") if one would be lost. Only warns if the host cannot show them: it runs no commands, or has
/// no GNU cp.
Awaitable<void> copy_attributes(Call& call, std::shared_ptr<Connection> connection, AttributeCopy copy);

}  // namespace opshost::ssh
