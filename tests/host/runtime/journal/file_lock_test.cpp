#include "host/runtime/journal/store/file_lock.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>

#include "host/runtime/base/error.hpp"

namespace opshost::journal {

TEST_CASE("a lock that cannot be taken is not taken for one that another run holds") {
  const auto open_lock = [] { return Descriptor(::open("lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600)); };
  const Descriptor first = open_lock();
  const Descriptor second = open_lock();
  CHECK(take_lock(first, "lock"));
  CHECK(!take_lock(second, "lock"));
  std::string message;
  try {
    take_lock(Descriptor(), "/nfs/lock");
  } catch (const Error& error) {
    CHECK(error.code() == "journal.not_writable");
    message = error.message();
  }
  CHECK(message ==
        "/nfs/lock cannot be locked (Bad file descriptor), so parallel runs could not be detected; keep "
        "the journals on a file system with locks: OPSHOST_STATE=FOLDER");
}

}  // namespace opshost::journal
