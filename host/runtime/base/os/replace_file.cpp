#include "host/runtime/base/os/replace_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/follow_links.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"

namespace opshost {

namespace {

/// Something else must never take the place of these names. /dev/stdout may lead to a file, and /dev/shm has only
/// files.
bool is_device(const std::string& path) {
  struct stat info{};
  const bool is_name_of_device = path.starts_with("/dev/") && !path.starts_with("/dev/shm/");
  return is_name_of_device || (::stat(path.c_str(), &info) == 0 && !S_ISREG(info.st_mode));
}

}  // namespace

int replace_file(const std::string& path, std::string_view text) {
  if (is_device(path)) {
    const Descriptor device(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
    return device ? write_all(device.get(), text) : errno;
  }
  const auto target = follow_links(path);
  if (!target) return errno;
  const auto beside = *target + ".new";
  const Descriptor file(::open(beside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) return errno;
  int failed = write_file(file.get(), text);
  if (failed == 0 && ::fsync(file.get()) != 0) failed = errno;
  if (failed == 0 && ::rename(beside.c_str(), target->c_str()) != 0) failed = errno;
  if (failed != 0) {
    (void)::unlink(beside.c_str());
    return failed;
  }
  return sync_folder(std::filesystem::path(*target).parent_path().string());
}

}  // namespace opshost
