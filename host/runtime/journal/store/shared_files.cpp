#include "host/runtime/journal/store/shared_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>

#include "host/runtime/base/os/replace_file.hpp"

namespace opshost::journal {

int share_with_group(const std::string& path) {
  struct stat folder{};
  if (::stat(std::filesystem::path(path).parent_path().c_str(), &folder) != 0) return errno;
  if ((folder.st_mode & S_ISGID) == 0 || (folder.st_mode & S_IRWXG) == 0) return 0;
  // Never through a link: its target may be a private file elsewhere.
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat own{};
  if (!file || ::fstat(file.get(), &own) != 0) return errno == ELOOP ? 0 : errno;
  if (own.st_uid != ::geteuid()) return 0;
  if (own.st_gid != folder.st_gid && ::fchown(file.get(), own.st_uid, folder.st_gid) != 0) return errno;
  const mode_t wanted = folder.st_mode & (S_ISDIR(own.st_mode) ? S_ISGID | S_IRWXG : S_IRGRP | S_IWGRP);
  return (own.st_mode & wanted) == wanted || ::fchmod(file.get(), (own.st_mode & ALLPERMS) | wanted) == 0 ? 0 : errno;
}

Descriptor open_state_file(const std::string& path, int flags) {
  Descriptor file(::open(path.c_str(), flags | O_CREAT | O_CLOEXEC, 0600));
  if (const int failure = file ? share_with_group(path) : 0; failure != 0) {
    file = Descriptor();
    errno = failure;
  }
  return file;
}

int replace_state_file(const std::string& path, std::string_view text) {
  const int failure = replace_file(path, text);
  return failure != 0 ? failure : share_with_group(path);
}

}  // namespace opshost::journal
