#include "host/cli/static_runtime.hpp"

#ifdef OPSHOST_STATIC

#include <fcntl.h>
#include <netdb.h>
#include <nss.h>
#include <unistd.h>

#include <cerrno>

#include "host/runtime/base/os/descriptor.hpp"

namespace {
// All databases that nsswitch.conf configures.
constexpr const char* kFileDatabases[] = {"passwd",    "group",    "shadow", "gshadow",   "initgroups", "services",
                                          "protocols", "networks", "rpc",    "publickey", "netgroup",   "ethers"};
constexpr const char* kNoSharedObjects = "this opshost is one static file, it loads no shared objects";

/// For Linux before 3.17. Returns 0, or -1 with errno.
int read_random_device(void* buffer, std::size_t length) {
  const opshost::Descriptor device(::open("/dev/urandom", O_RDONLY | O_CLOEXEC));
  auto* next = static_cast<char*>(buffer);
  while (device && length > 0) {
    const auto count = ::read(device.get(), next, length);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    next += count;
    length -= static_cast<std::size_t>(count);
  }
  return device && length == 0 ? 0 : -1;
}
}  // namespace

// Replacements for glibc's functions (--wrap in cmake/StaticLink.cmake). dlopen would load objects built for another
// glibc. getentropy, where Debian's libcrypto gets all its random bytes, fails before Linux 3.17.
extern "C" {
void* __wrap_dlopen(const char* file, int mode);
char* __wrap_dlerror();
int __real_getentropy(void* buffer, std::size_t length);
int __wrap_getentropy(void* buffer, std::size_t length);

int __wrap_getentropy(void* buffer, std::size_t length) {
  if (__real_getentropy(buffer, length) == 0) return 0;
  return errno == ENOSYS ? read_random_device(buffer, length) : -1;
}

void* __wrap_dlopen(const char* /*file*/, int /*mode*/) { return nullptr; }
// dlerror returns char*, but callers must not write to it.
char* __wrap_dlerror() { return const_cast<char*>(kNoSharedObjects); }
}

namespace opshost {
void pin_static_runtime() {
  for (const char* database : kFileDatabases) __nss_configure_lookup(database, "files");
  __nss_configure_lookup("hosts", "files dns");
}
}  // namespace opshost

#else

namespace opshost {
void pin_static_runtime() {}
}  // namespace opshost

#endif
