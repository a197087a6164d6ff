#include "bindings/local/files/downloaded.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "bindings/local/files/temp_places.hpp"
#include "host/runtime/base/os/follow_links.hpp"
#include "host/runtime/plan/downloads.hpp"

namespace opshost::local {

namespace {

/// Gives the status of a copy the names of its destination.
void name_as_given(FileInfo& info, const std::string& path) {
  if (info.path == path) return;
  info.path = path;
  info.name = std::filesystem::path(path).filename().string();
}

}  // namespace

std::string download_target(const std::string& path) {
  using std::filesystem::file_type;
  if (path.empty() || path.contains('\0')) return "unusable";
  std::error_code ignored;
  const auto target = std::filesystem::absolute(follow_links(path).value_or(path), ignored);
  if (TempPlaces::of_this_process().has(target.string())) return "temporary";
  const auto folder = target.parent_path();
  if (std::filesystem::status(folder, ignored).type() == file_type::not_found) return "no directory";
  const auto type = std::filesystem::status(target, ignored).type();
  if (type != file_type::regular && type != file_type::not_found) return "unusable";
  if (::faccessat(AT_FDCWD, folder.c_str(), W_OK | X_OK, AT_EACCESS) != 0) return "unusable";
  return type == file_type::regular ? "file" : "absent";
}

Awaitable<void> divert_download(Call& call, std::string path) {
  TempOptions options;
  const auto folder = co_await make_temp(call, std::move(options));
  // Programs such as tar and gzip decide by the name.
  gate::downloads::divert(path, folder + "/" + std::filesystem::path(path).filename().string());
}

Awaitable<std::string> read_actual_file(Call& call, std::string path, ReadFileOptions options) {
  co_return co_await read_file(call, gate::downloads::actual_path(path), options);
}

Awaitable<Stream<std::string>> actual_line_blocks(Call& call, std::string path) {
  co_return co_await line_blocks(call, gate::downloads::actual_path(path));
}

Awaitable<FileInfo> stat_actual_path(Call& call, std::string path, StatOptions options) {
  auto info = co_await stat_path(call, gate::downloads::actual_path(path), options);
  name_as_given(info, path);
  co_return info;
}

Awaitable<std::optional<FileInfo>> find_actual_path(Call& call, std::string path) {
  auto info = co_await find_path(call, gate::downloads::actual_path(path));
  if (info) name_as_given(*info, path);
  co_return info;
}

Awaitable<std::string> actual_checksum(Call& call, std::string path, ChecksumOptions options) {
  co_return co_await checksum(call, gate::downloads::actual_path(path), options);
}

Awaitable<CommandResult> read_actual_paths(Call& call, Command command, RunOptions options) {
  for (auto& word : command.argv) {
    const bool is_program_name = &word == command.argv.data() && !word.contains('/');
    if (!is_program_name) word = gate::downloads::with_actual_paths(word, options.cwd.value_or(""));
  }
  return run_process(call, std::move(command), std::move(options));
}

}  // namespace opshost::local
