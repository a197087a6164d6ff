#pragma once
// Building blocks of the file operations.
#include <memory>
#include <optional>
#include <string>

#include "bindings/common/accounts.hpp"
#include "bindings/ssh/files/files.hpp"
#include "bindings/ssh/files/sftp_client.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

using place::file_type;
using place::mode_text;
using place::parse_mode;

/// The body of an SFTP request that has only a path.
inline std::string path_body(const std::string& path) { return WireWriter().string(path).take(); }
/// The body of an `open`. `mode`: of a new file.
std::string open_body(const std::string& path, std::uint32_t flags, std::uint32_t mode);

/// An open file or directory on the host. The destructor closes it without waiting.
class RemoteHandle {
 public:
  RemoteHandle() = default;
  RemoteHandle(std::shared_ptr<SftpClient> client, std::string handle)
      : client_(std::move(client)), handle_(std::move(handle)) {}
  RemoteHandle(RemoteHandle&& other) noexcept : client_(std::move(other.client_)), handle_(std::move(other.handle_)) {}
  RemoteHandle& operator=(RemoteHandle&& other) noexcept {
    std::swap(client_, other.client_);
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~RemoteHandle();

  [[nodiscard]] const std::string& text() const { return handle_; }
  /// Closes the file. The answer includes earlier write errors.
  SftpClient::Ticket close();

 private:
  std::shared_ptr<SftpClient> client_;
  std::string handle_;
};

FileFailure record_of(const std::string& path, const sftp::Reply& reply);
/// "cannot open /etc/x: ...", with the error code for the server's status.
Error file_error(const SftpClient& client, const std::string& doing, const std::string& path, const sftp::Reply& reply);
void throw_unless_ok(const SftpClient& client, const std::string& doing, const std::string& path,
                     const sftp::Reply& reply);
/// The same for a write. A "failure" may mean a full disk, so it asks the server. `place`: the file that was written.
Awaitable<void> throw_unless_written(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                     std::string place, sftp::Reply reply);

Awaitable<RemoteHandle> open_file(Call& call, std::shared_ptr<SftpClient> client, std::string path, std::uint32_t flags,
                                  std::uint32_t mode);
/// nullopt: the path does not exist.
Awaitable<std::optional<sftp::Attributes>> attributes_of(Call& call, std::shared_ptr<SftpClient> client,
                                                         std::string path, bool follow);
/// Like attributes_of, for a file that will be read. Throws Error("ssh.wrong_type") for other types: opening a named
/// pipe could block the server, and with it every other request.
Awaitable<std::optional<sftp::Attributes>> attributes_of_file(Call& call, std::shared_ptr<SftpClient> client,
                                                              std::string path);
/// The path with all links resolved.
Awaitable<std::string> real_path(Call& call, std::shared_ptr<SftpClient> client, std::string path);

/// The file that a write to `path` replaces or creates: a link stays, even if its target does not exist.
Awaitable<std::string> written_path(Call& call, std::shared_ptr<SftpClient> client, std::string path, bool exists);
/// nullopt: it is no link, or is not readable.
Awaitable<std::optional<std::string>> link_target(Call& call, std::shared_ptr<SftpClient> client, std::string path);

/// Start of the names of temporary files for `name`, in the same directory.
std::string temporary_prefix(const std::string& name);

void check_path(const std::string& path);
/// "a directory", "not a regular file (fifo)"
std::string words_for(FileType type);

}  // namespace opshost::ssh
