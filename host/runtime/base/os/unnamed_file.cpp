#include "host/runtime/base/os/unnamed_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>

#include <cerrno>
#include <cstdio>

namespace opshost {

Descriptor unnamed_file() {
  Descriptor file(::memfd_create("opshost", MFD_CLOEXEC));
  if (file || errno != ENOSYS) return file;
  std::FILE* const in_tmp = std::tmpfile();
  if (in_tmp == nullptr) return {};
  file = Descriptor(::fcntl(::fileno(in_tmp), F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  std::fclose(in_tmp);
  return file;
}

}  // namespace opshost
