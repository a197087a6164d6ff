#include "host/runtime/base/os/standard_descriptors.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace opshost {

namespace {

/// Opened for reading only, so that writes fail with EBADF. The root folder exists even without /dev.
int open_harmless() {
  const int file = ::open("/dev/null", O_RDONLY);
  return file >= 0 ? file : ::open("/", O_RDONLY);
}

}  // namespace

void fill_standard_descriptors() {
  // open() returns the lowest free number, so a number beyond stderr means that all three are open.
  int file = open_harmless();
  while (file >= 0 && file <= STDERR_FILENO) file = open_harmless();
  if (file > STDERR_FILENO) ::close(file);
}

}  // namespace opshost
