#pragma once
// Names of the owners of files. SFTP version 3 has only numbers; OpenSSH tells the names since 9.0.
#include <memory>
#include <vector>

#include "bindings/ssh/files/files.hpp"
#include "bindings/ssh/files/sftp_client.hpp"

namespace opshost::ssh {

/// Fills `owner` and `group`, as far as the host knows the names.
Awaitable<void> add_owner_names(Call& call, std::shared_ptr<SftpClient> client, std::vector<FileInfo>& files);

}  // namespace opshost::ssh
