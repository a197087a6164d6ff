#pragma once
// Files and directories of this machine. A relative path starts at opshost's own working directory; one with "~" is
// refused.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bindings/common/files.hpp"
#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::local {

using place::AppendOptions;
using place::ChecksumAlgorithm;
using place::ChecksumOptions;
using place::DeleteOptions;
using place::FileType;
using place::ListOptions;
using place::MkdirOptions;
using place::ReadFileOptions;
using place::RenameOptions;
using place::StatOptions;
using place::TempOptions;
using place::TempType;
using place::WriteFileOptions;

struct FileInfo : place::FileInfo {
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::string owner{};
  std::string group{};
};
OPSHOST_DERIVED_RECORD(FileInfo, place::FileInfo, "A file, directory or link",
                       (owner, "name of its owner, or the number if it has no name"),
                       (group, "name of its group, or the number if it has no name"), (uid, "user id of its owner"),
                       (gid, "its group id"))

// All of these functions may throw Error with a SystemFailure as detail and one of these codes:
//   usage.argument     invalid path, mode or prefix
//   local.not_found    the path or a directory above it does not exist
//   local.permission   the operating system does not allow it
//   local.wrong_type   a directory where a file is needed, or the other way round
//   local.read_only    the file system is mounted read-only
//   local.no_space     the file system or the disk quota is full
//   local.system       any other error of the operating system
// Long operations end soon after their call was stopped.

/// Returns the whole content. Also throws local.too_large.
Awaitable<std::string> read_file(Call& call, std::string path, ReadFileOptions options);

/// Streams the file in blocks of whole lines, each without its last line break. Also throws local.too_large.
Awaitable<Stream<std::string>> line_blocks(Call& call, std::string path);

/// Replaces the content atomically and durably: readers see the old or the new content, also after a power failure.
/// Keeps mode, owner, ACL and security label of an existing file. Follows links, but breaks hard links. Also throws
/// local.user_unknown.
Awaitable<void> write_file(Call& call, std::string path, std::string content, WriteFileOptions options);

/// Creates a missing file, with `options.mode` or else `new_file_mode`. Follows links. Durable.
Awaitable<void> append_file(Call& call, std::string path, std::string content, AppendOptions options,
                            std::uint32_t new_file_mode);

/// Renames a link, not its target. Durable. Also throws local.exists.
Awaitable<void> rename_path(Call& call, std::string path, std::string new_path, RenameOptions options);

/// Deletes the temporary file left by a process that was killed while it wrote `path`. `key` identifies the change.
/// Does nothing if there is none.
Awaitable<void> delete_leftover(Call& call, std::string path, std::string key);

Awaitable<FileInfo> stat_path(Call& call, std::string path, StatOptions options);

/// nullopt if the path does not exist, or is a link without a target.
Awaitable<std::optional<FileInfo>> find_path(Call& call, std::string path);

/// Sorted by name. Also throws local.too_large.
Awaitable<std::vector<FileInfo>> list_directory(Call& call, std::string path, ListOptions options);

/// Checksum of a file's content, in lower-case hexadecimal digits.
Awaitable<std::string> checksum(Call& call, std::string path, ChecksumOptions options);

/// Returns false if the directory existed. Sets mode and owner in both cases, if given. Also throws local.user_unknown.
Awaitable<bool> make_directory(Call& call, std::string path, MkdirOptions options);

Awaitable<void> change_mode(Call& call, std::string path, std::string mode);

/// Returns false if the path did not exist. Deletes a link, not its target. Also throws local.not_empty, and
/// local.refused for protected directories: top-level directories, homes, our working directory, and directories with a
/// mount point inside.
Awaitable<bool> delete_path(Call& call, std::string path, DeleteOptions options);

/// Returns the path of the new file or directory. Nothing deletes it automatically.
Awaitable<std::string> make_temp(Call& call, TempOptions options);

}  // namespace opshost::local
