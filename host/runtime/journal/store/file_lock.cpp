#include "host/runtime/journal/store/file_lock.hpp"

#include <sys/file.h>

#include <cerrno>

#include "host/runtime/base/error.hpp"

namespace opshost::journal {

bool take_lock(const Descriptor& file, const std::string& path) {
  int answer = 0;
  while ((answer = ::flock(file.get(), LOCK_EX | LOCK_NB)) != 0 && errno == EINTR) {
  }
  if (answer == 0) return true;
  if (errno == EWOULDBLOCK) return false;
  throw Error("journal.not_writable", path + " cannot be locked (" + errno_text(errno) +
                                          "), so parallel runs could not be detected; keep the journals on "
                                          "a file system with locks: OPSHOST_STATE=FOLDER");
}

}  // namespace opshost::journal
