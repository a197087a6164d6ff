#include "host/runtime/journal/store/index_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// Increase it if an entry gets another layout or meaning.
constexpr std::uint64_t kIndexVersion = 2;

struct IndexHeader {
  std::uint64_t version = kIndexVersion;
  RunsStamp stamp;
  std::int64_t swept_at = 0;
  std::uint64_t count = 0;
  std::uint64_t digest = 0;  ///< of the entries in their order
  std::uint64_t unused = 0;
};

static_assert(sizeof(IndexHeader) == sizeof(IndexEntry));

std::uint64_t digest_of(const std::vector<IndexEntry>& entries) {
  std::uint64_t digest = 0;
  for (const auto& entry : entries) digest = digest * 31 + entry.checksum;
  return digest;
}

bool write_at(const Descriptor& file, const void* data, std::size_t size, std::size_t offset) {
  return ::pwrite(file.get(), data, size, static_cast<off_t>(offset)) == static_cast<ssize_t>(size);
}

/// Not for ever: the process that has the lock may be suspended.
bool lock_within_a_second(const Descriptor& file) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    if ((errno != EWOULDBLOCK && errno != EINTR) || std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

std::uint64_t boot_hash() {
  static const auto hash = [] {
    std::string id;
    std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
    return name_hash(id);
  }();
  return hash;
}

std::uint64_t nanoseconds_of(const timespec& time) {
  return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000 + static_cast<std::uint64_t>(time.tv_nsec);
}

}  // namespace

RunsStamp stamp_of(const std::string& runs) {
  struct stat status{};
  if (::stat(runs.c_str(), &status) != 0) return {};
  return {.identity = (boot_hash() << 32U) ^ status.st_ino,
          .times = nanoseconds_of(status.st_mtim) * 3 + nanoseconds_of(status.st_ctim),
          .links = status.st_nlink};
}

IndexFile::IndexFile(const std::string& runs) : path_((std::filesystem::path(runs).parent_path() / "index").string()) {
  open(false);
}

void IndexFile::open(bool creates) {
  constexpr int kFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  file_ = creates ? open_state_file(path_, O_RDWR | kFlags) : Descriptor(::open(path_.c_str(), O_RDWR | kFlags));
  if (!file_ && (errno == ENOENT || errno == ENOTDIR)) return;
  // The file of another account, such as root under sudo, is replaced.
  if (!file_ && errno == EACCES && ::unlink(path_.c_str()) == 0) return;
  is_out_of_reach_ = !file_ || !lock_within_a_second(file_);
  if (!file_) file_ = Descriptor(::open(path_.c_str(), O_RDONLY | kFlags));
}

void IndexFile::load(IndexContent& content) {
  IndexHeader header;
  struct stat status{};
  const bool has_header = file_ && ::fstat(file_.get(), &status) == 0 &&
                          ::pread(file_.get(), &header, sizeof header, 0) == sizeof header &&
                          header.version == kIndexVersion;
  content.stamp = {};
  if (!has_header) return;
  const auto is_whole = [&header](const std::vector<IndexEntry>& entries) {
    return header.count == entries.size() && header.digest == digest_of(entries);
  };
  if (!is_whole(content.entries)) {
    std::vector<IndexEntry> entries;
    constexpr std::size_t kMostEntries = 4'000'000;
    const auto count = std::min(static_cast<std::size_t>(status.st_size) / sizeof(IndexEntry), kMostEntries) - 1;
    entries.reserve(count + kFewestIndexed);  // a new run must not move them all
    entries.resize(count);
    const auto size = ::pread(file_.get(), entries.data(), count * sizeof(IndexEntry), sizeof header);
    entries.resize(size < 0 ? 0 : static_cast<std::size_t>(size) / sizeof(IndexEntry));
    std::erase_if(entries, [](const IndexEntry& entry) {
      return entry.checksum != entry.right_checksum() || entry.key.back() != '\0';
    });
    const bool is_intact = is_whole(entries);
    if (is_intact || entries.size() > content.entries.size()) content.entries = std::move(entries);
    if (!is_intact) return;
  }
  content.stamp = header.stamp;
  content.swept_at = header.swept_at;
}

void IndexFile::save(const IndexContent& content, std::size_t first_changed) {
  const auto& entries = content.entries;
  if (!file_ && !is_out_of_reach_ && entries.size() >= kFewestIndexed) {
    open(true);
    first_changed = 0;
    // Another process has been faster, and may know more.
    if (file_ && ::lseek(file_.get(), 0, SEEK_END) != 0) is_out_of_reach_ = true;
  }
  if (!file_ || is_out_of_reach_) return;
  const IndexHeader header{
      .stamp = content.stamp, .swept_at = content.swept_at, .count = entries.size(), .digest = digest_of(entries)};
  first_changed = std::min(first_changed, entries.size());
  // The header first: it is wrong until all entries are written, also after a kill or on a full disk.
  is_out_of_reach_ =
      !write_at(file_, &header, sizeof header, 0) ||
      !write_at(file_, entries.data() + first_changed, (entries.size() - first_changed) * sizeof(IndexEntry),
                (first_changed + 1) * sizeof(IndexEntry)) ||
      ::ftruncate(file_.get(), static_cast<off_t>((entries.size() + 1) * sizeof(IndexEntry))) != 0;
}

}  // namespace opshost::journal
