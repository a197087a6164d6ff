#pragma once
// Files on a host, over SFTP. A relative path starts at the login's home; one with "~" is refused. With `as_user` sudo
// runs an SFTP server of its own for that user.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bindings/common/files.hpp"
#include "bindings/ssh/files/access.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::ssh {

using place::FileType;

using AppendOptions = WithAccess<place::AppendOptions>;
using DeleteOptions = WithAccess<place::DeleteOptions>;
using ListOptions = WithAccess<place::ListOptions>;
using MkdirOptions = WithAccess<place::MkdirOptions>;
using ReadFileOptions = WithAccess<place::ReadFileOptions>;
using RenameOptions = WithAccess<place::RenameOptions>;
using StatOptions = WithAccess<place::StatOptions>;
using WriteFileOptions = WithAccess<place::WriteFileOptions>;

struct FileInfo : place::FileInfo {
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::optional<std::string> owner{};
  std::optional<std::string> group{};
};
OPSHOST_DERIVED_RECORD(FileInfo, place::FileInfo, "A file, directory or link",
                       (owner,
                        "name of its owner; nil if it has none, or if the host's sshd does not report it (before 9.0)"),
                       (group, "name of its group; nil like owner"), (uid, "user id of its owner"),
                       (gid, "its group id"))

struct TransferOptions : AccessOptions {
  std::optional<std::string> mode{};
  std::optional<bool> checksum{};
  bool recursive = false;  ///< applied by lua/directory_copy.lua
  Callback<std::uint64_t, std::uint64_t> on_progress{};
  Duration timeout = std::chrono::hours(1);
};
OPSHOST_DERIVED_RECORD(
    TransferOptions, AccessOptions, "Options for copying a file or directory",
    (mode,
     "permissions of the copy in octal. Default for a new file: the original's, without setuid, setgid and sticky. An "
     "existing file keeps its own, but is closed to a group or others that cannot read the original, and is executable "
     "if the original is"),
    (checksum,
     "compare the SHA-256 of both sides before the copy replaces the target (needs sha256sum on the host). Default: "
     "true, but skipped with a warning if the login has only SFTP"),
    (recursive,
     "copy a directory with everything in it. The target becomes the copy, and keeps its other entries. Links are "
     "copied as links, and `mode` applies to the files"),
    (on_progress, "called about once a second with the number of bytes copied and the total"),
    (timeout, "timeout for the whole copy"))

struct TransferResult {
  std::uint64_t size = 0;
  std::optional<std::string> sha256{};
  Duration duration{};
};
OPSHOST_RECORD(TransferResult, "The result of a copy", (size, "bytes"),
               (sha256, "SHA-256 of the content, in lower-case digits; nil if checksum = false, and for a directory"),
               (duration, "in seconds"))

struct FileFailure {
  std::string path{};
  std::uint32_t status = 0;
  std::string said{};
};
OPSHOST_RECORD(FileFailure, "An error of the host's SFTP server", (path, "the file concerned"),
               (status, "the error number: 2 no such file, 3 permission denied, 4 failure"), (said, "its message"))

// All of these functions may throw ssh.lost, the errors of opening a connection, and Error with a FileFailure as detail
// and one of these codes:
//   usage.argument   invalid path or mode
//   ssh.not_found    the path or a directory above it does not exist
//   ssh.permission   the login, or as_user, has no permission
//   ssh.as_user      sudo refuses
//   ssh.wrong_type   a directory where a file is needed, or the other way round
//   ssh.no_space     the file system on the host is full
//   ssh.file         any other error of the SFTP server

/// Returns the whole content. Also throws ssh.too_large.
Awaitable<std::string> read_file(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                 ReadFileOptions options);
/// Replaces the content atomically: readers see the old or the new content. Keeps mode and owner of an existing file.
/// Follows links.
Awaitable<void> write_file(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string content,
                           WriteFileOptions options);
/// Creates a missing file, with `options.mode` or else `new_file_mode`. Follows links.
Awaitable<void> append_file(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string content,
                            AppendOptions options, std::uint32_t new_file_mode);
/// Renames a link, not its target. Also throws ssh.exists.
Awaitable<void> rename_path(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string new_path,
                            RenameOptions options);
Awaitable<FileInfo> stat_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                              StatOptions options);
/// nullopt if the path does not exist, or is a link without a target.
Awaitable<std::optional<FileInfo>> find_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                             AccessOptions options);
/// Sorted by name. Also throws ssh.too_large.
Awaitable<std::vector<FileInfo>> list_directory(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                                ListOptions options);
Awaitable<void> make_directory(Call& call, std::shared_ptr<Connection> connection, std::string path,
                               MkdirOptions options);
Awaitable<void> change_mode(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string mode,
                            AccessOptions options);
/// No error if the path does not exist. Deletes a link, not its target. Also throws ssh.not_empty.
Awaitable<void> delete_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                            DeleteOptions options);

/// Copies a local file to the host; replaces the target atomically, like write_file. Also throws ssh.local_file,
/// ssh.checksum.
Awaitable<TransferResult> put_file(Call& call, std::shared_ptr<Connection> connection, std::string local_path,
                                   std::string path, TransferOptions options);
/// Copies a file from the host to this machine; replaces the target atomically.
Awaitable<TransferResult> get_file(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                   std::string local_path, TransferOptions options);

}  // namespace opshost::ssh
