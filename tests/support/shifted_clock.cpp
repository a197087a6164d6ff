// For LD_PRELOAD: adds the seconds in the file $CLOCK_SHIFT to the date. A test may change that file at any time.
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  const char* path = clock == CLOCK_REALTIME ? std::getenv("CLOCK_SHIFT") : nullptr;
  std::FILE* file = path == nullptr ? nullptr : std::fopen(path, "re");
  if (file == nullptr) return result;
  long seconds = 0;
  if (std::fscanf(file, "%ld", &seconds) == 1) now->tv_sec += seconds;
  std::fclose(file);
  return result;
}
