#pragma once
// Destinations of downloads, and the reads that see the downloads of a plan (host/runtime/plan/downloads.hpp).
#include "bindings/local/files/files.hpp"
#include "bindings/local/process/process.hpp"

namespace opshost::local {

/// What a download would find at the path: "temporary" (it belongs to `temp`), "file", "absent", "no directory", or
/// "unusable" (the download fails before it writes).
std::string download_target(const std::string& path);

/// Gives the destination a temporary copy. Throws what make_temp throws.
Awaitable<void> divert_download(Call& call, std::string path);

Awaitable<std::string> read_actual_file(Call& call, std::string path, ReadFileOptions options);
Awaitable<Stream<std::string>> actual_line_blocks(Call& call, std::string path);
Awaitable<FileInfo> stat_actual_path(Call& call, std::string path, StatOptions options);
Awaitable<std::optional<FileInfo>> find_actual_path(Call& call, std::string path);
Awaitable<std::string> actual_checksum(Call& call, std::string path, ChecksumOptions options);
Awaitable<CommandResult> read_actual_paths(Call& call, Command command, RunOptions options);

}  // namespace opshost::local
