#include "host/runtime/journal/store/reserve.hpp"

#include <fcntl.h>

namespace opshost::journal {

bool has_reserve(const struct stat& journal) {
  constexpr off_t kLeastReserve = 128L * 1024;
  return journal.st_blocks * S_BLKSIZE >= journal.st_size + kLeastReserve;
}

void release_reserve(const RunFolder& folder) {
  const Descriptor file(::open(folder.journal().c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return;
  const auto size = status.st_size;
  if (::ftruncate(file.get(), size) != 0 || ::fstat(file.get(), &status) != 0 || !has_reserve(status)) return;
  // Btrfs frees blocks only if the size shrinks. To a reader, the extra byte is a torn last line.
  for (const auto length : {size + 1, size}) {
    if (::ftruncate(file.get(), length) != 0) return;
  }
}

}  // namespace opshost::journal
