#include "host/runtime/base/os/address_limit.hpp"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace opshost {

namespace {

/// For the stacks of threads that start later.
constexpr std::size_t kForThreads = std::size_t{32} << 20U;
/// Also the least value of --memory.
constexpr std::size_t kLeastForScript = std::size_t{8} << 20U;

std::optional<std::string>& lowering_limit() {
  static std::optional<std::string> limit;
  return limit;
}

/// `field` of /proc/self/statm, from 0 on, has the pages that count against the limit.
std::size_t within_one_limit(std::size_t wanted, __rlimit_resource_t resource, int field, const char* option) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return wanted;
  // Otherwise glibc reserves 64 MiB of addresses for each thread that allocates.
  ::mallopt(M_ARENA_MAX, 1);
  std::ifstream sizes("/proc/self/statm");
  std::size_t pages = 0;
  for (int i = 0; i <= field; ++i) sizes >> pages;
  const std::size_t taken = pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) + kForThreads;
  const std::size_t left = limit.rlim_cur - std::min<std::size_t>(taken, limit.rlim_cur);
  // The rest is for the bindings' buffers, and for the gaps between Lua's blocks.
  const std::size_t for_script = std::max(left / 4 * 3, kLeastForScript);
  if (wanted <= for_script) return wanted;
  lowering_limit() = std::string("ulimit ") + option + " " + std::to_string(limit.rlim_cur / 1024);
  return for_script;
}

}  // namespace

std::size_t within_address_limit(std::size_t wanted) {
  constexpr int kAllPages = 0;
  constexpr int kDataPages = 5;
  return within_one_limit(within_one_limit(wanted, RLIMIT_AS, kAllPages, "-v"), RLIMIT_DATA, kDataPages, "-d");
}

const std::optional<std::string>& lowering_address_limit() { return lowering_limit(); }

}  // namespace opshost
