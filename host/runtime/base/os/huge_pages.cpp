#include "host/runtime/base/os/huge_pages.hpp"

#include <malloc.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <memory>

namespace opshost {

namespace {

constexpr std::size_t kHugePage = std::size_t{2} << 20;
constexpr int kReservedHeap = 512 << 20;
/// glibc's defaults: M_TOP_PAD, and the upper limit of its dynamic M_MMAP_THRESHOLD.
constexpr int kTopPad = 128 << 10;
constexpr int kMmapThreshold = 32 << 20;

bool is_limited(__rlimit_resource_t resource) {
  rlimit limit{};
  return getrlimit(resource, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY;
}

/// True if reserved but unused address space counts as memory: under ulimit, or with vm.overcommit_memory = 2.
bool addresses_are_counted() {
  constexpr int kNever = 2;
  int overcommit = kNever;
  std::ifstream("/proc/sys/vm/overcommit_memory") >> overcommit;
  return overcommit == kNever || is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA);
}

char* end_of_heap() { return static_cast<char*>(sbrk(0)); }

char* next_huge_page(char* address) {
  void* aligned = address;
  std::size_t room = 2 * kHugePage;
  return static_cast<char*>(std::align(kHugePage, kHugePage, aligned, room));
}

}  // namespace

void use_huge_pages() noexcept {
  if (addresses_are_counted()) return;
  // Larger than the reservation, otherwise the first free() returns it to the kernel.
  mallopt(M_TRIM_THRESHOLD, 2 * (kReservedHeap - kTopPad));
  // Setting any of these options disables glibc's dynamic threshold, so set it, too.
  mallopt(M_MMAP_THRESHOLD, kMmapThreshold);
  char* const begin = next_huge_page(end_of_heap());
  mallopt(M_TOP_PAD, kReservedHeap);
  // volatile: otherwise the compiler removes the unused allocation.
  void* volatile grows_the_heap = std::malloc(kHugePage);
  mallopt(M_TOP_PAD, kTopPad);
  std::free(grows_the_heap);
  char* const end = end_of_heap();
  if (end > begin) madvise(begin, static_cast<std::size_t>(end - begin), MADV_HUGEPAGE);
}

}  // namespace opshost
