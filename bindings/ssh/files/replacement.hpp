#pragma once
// Replaces a file on a host atomically.
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bindings/ssh/files/remote_file.hpp"

namespace opshost::ssh {

/// A temporary file beside `path` that replaces it when complete.
class Replacement {
 public:
  struct Wanted {
    AccessOptions access{};
    std::optional<std::uint32_t> mode{};           ///< the script's; default is that of the existing file
    std::uint32_t new_file_mode = 0644;            ///< if there is neither a `mode` nor a file
    std::optional<std::uint32_t> original_mode{};  ///< for a copy: that of its original; see mode_over_existing
    place::Owner owner{};                          ///< default is that of the existing file, or the login
    std::string_view start{};                      ///< the first bytes, which `begin` may write; see `written`
  };
  /// `client`: the connection's, for `wanted.access`.
  static Awaitable<std::unique_ptr<Replacement>> begin(Call& call, std::shared_ptr<Connection> connection,
                                                       std::shared_ptr<SftpClient> client, std::string path,
                                                       Wanted wanted);
  /// Deletes the temporary file, unless it has replaced the target.
  ~Replacement();
  Replacement(const Replacement&) = delete;
  Replacement& operator=(const Replacement&) = delete;

  [[nodiscard]] const std::string& handle() const { return handle_.text(); }
  /// The temporary file's path.
  [[nodiscard]] const std::string& temporary() const { return temporary_; }
  /// Number of bytes of `start` that the file has already.
  [[nodiscard]] std::size_t written() const { return written_; }
  /// Sets and checks the mode and the attributes, and flushes to disk. Also throws earlier write errors, which the
  /// server reports on closing.
  Awaitable<void> complete(Call& call);
  Awaitable<void> put_in_place(Call& call);

 private:
  Replacement() = default;
  /// Sets `old_` and `target_`.
  Awaitable<void> find_target(Call& call, std::string path);
  /// Creates the temporary file with its owner. `path`: for errors.
  Awaitable<void> create(Call& call, std::string path);
  /// Attributes of the temporary file, from the answer to an `fstat`.
  Awaitable<sftp::Attributes> attributes(Call& call, SftpClient::Ticket& fstat);
  SftpClient::Ticket set(const sftp::Attributes& attributes);
  Awaitable<void> set_owner(Call& call, SftpClient::Ticket& fstat);
  /// Some file systems accept a mode or an owner and keep another, and chmod drops setgid silently.
  Awaitable<void> check_result(Call& call, SftpClient::Ticket& fstat);
  Awaitable<bool> is_mount_point(Call& call);

  std::shared_ptr<Connection> connection_;
  Wanted wanted_;
  std::optional<sftp::Attributes> old_;  ///< of the target; nullopt: it does not exist
  std::shared_ptr<SftpClient> client_;
  std::string target_;
  std::string temporary_;
  RemoteHandle handle_;
  std::shared_ptr<EarlyChannel> attributes_channel_;
  std::size_t written_ = 0;
  std::uint32_t mode_ = 0;
};

}  // namespace opshost::ssh
