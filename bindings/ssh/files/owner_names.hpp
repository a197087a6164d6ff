#pragma once
// Names of the owners of files. SFTP version 3 has only numbers; OpenSSH tells the names since 9.0.
#include <memory>
#include <set>
#include <vector>

#include "bindings/ssh/files/files.hpp"
#include "bindings/ssh/files/sftp_client.hpp"

namespace opshost::ssh {

/// Fills `owner` and `group`, as far as the host knows the names.
Awaitable<void> add_owner_names(Call& call, std::shared_ptr<SftpClient> client, std::vector<FileInfo>& files);

/// The names for one file. The constructor requests those of recent owners, so the answer arrives together with the
/// file's attributes. Names are never cached: a procedure may rename a user.
class OwnerNames {
 public:
  explicit OwnerNames(std::shared_ptr<SftpClient> client);
  Awaitable<FileInfo> added_to(Call& call, FileInfo file);

 private:
  std::shared_ptr<SftpClient> client_;
  std::set<std::uint32_t> users_;
  std::set<std::uint32_t> groups_;
  SftpClient::Ticket ticket_;
};

}  // namespace opshost::ssh
