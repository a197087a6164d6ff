#include "host/runtime/journal/store/private_files.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace opshost::journal {

Sharing state_sharing() {
  const auto path = state_folder();
  struct stat folder{};
  if (::stat(path.c_str(), &folder) != 0 || (folder.st_mode & S_ISGID) == 0 || (folder.st_mode & S_IRWXG) == 0)
    return Sharing::none;
  // Every member of the group can create a file there, but only the owner decides.
  struct stat marker{};
  const bool has_consent = ::lstat((path + "/share-variables").c_str(), &marker) == 0 && S_ISREG(marker.st_mode) &&
                           marker.st_nlink == 1 && (marker.st_uid == folder.st_uid || marker.st_uid == 0);
  return has_consent ? Sharing::variables : Sharing::runs;
}

std::vector<std::string> take_temp_paths(const std::string& prefix) {
  namespace fs = std::filesystem;
  const auto is_own = [](const fs::path& path) {
    struct stat found{};
    return ::lstat(path.c_str(), &found) == 0 && found.st_uid == ::geteuid();
  };
  std::vector<std::string> paths;
  std::error_code failure;
  for (fs::directory_iterator entry(fs::path(prefix).parent_path(), failure), end; !failure && entry != end;
       entry.increment(failure)) {
    // Another member of a shared state directory must not choose what this user deletes.
    if (!entry->path().string().starts_with(prefix) || !is_own(entry->path())) continue;
    std::error_code ignored;
    if (const auto path = fs::read_symlink(entry->path(), ignored); is_own(path)) paths.push_back(path.string());
    fs::remove(entry->path(), ignored);
  }
  return paths;
}

void delete_private_files(const RunFolder& folder) {
  std::error_code failure;
  for (const auto& path : take_temp_paths(folder.path + "/temp-")) std::filesystem::remove_all(path, failure);
  for (std::filesystem::directory_iterator entry(folder.path, failure), end; !failure && entry != end;
       entry.increment(failure)) {
    const auto name = entry->path().filename().string();
    std::error_code ignored;
    if (name.starts_with("variables-") || name.starts_with("reads-")) std::filesystem::remove(entry->path(), ignored);
  }
}

}  // namespace opshost::journal
