#include "bindings/ssh/files/copied_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "bindings/common/extended_attributes.hpp"
#include "bindings/ssh/files/remote_file.hpp"
#include "host/runtime/base/os/follow_links.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::ssh {

namespace {

/// Content that is read at a time.
constexpr std::size_t kBlock = 1024U * 1024U;

Error local_error(const std::string& path, const char* doing, const std::string& why) {
  return Error("ssh.local_file", std::string("cannot ") + doing + " " + describe(Value(path), 300) + " here: " + why)
      .on(path);
}

/// Refuses everything but regular files: reading others could block or never end.
void refuse_unless_file(const std::string& path, const char* doing, mode_t mode) {
  if (S_ISDIR(mode)) throw local_error(path, doing, errno_text(EISDIR));
  if (!S_ISREG(mode)) throw local_error(path, doing, "it is " + words_for(file_type(mode)));
}

/// Returns less than `buffer` has room for only at the end of the file; a negative errno if reading fails.
std::ptrdiff_t read_all(int descriptor, std::span<char> buffer) {
  std::size_t filled = 0;
  while (filled < buffer.size()) {
    const auto size = read(descriptor, buffer.data() + filled, buffer.size() - filled);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return -errno;
    if (size == 0) break;
    filled += static_cast<std::size_t>(size);
  }
  return static_cast<std::ptrdiff_t>(filled);
}

}  // namespace

Error local_error(const std::string& path, const char* doing, int number) {
  return local_error(path, doing, errno_text(number));
}

std::uint32_t mode_over_existing(std::uint32_t original, std::uint32_t existing, const std::string& file) {
  std::uint32_t mode = existing;
  // Otherwise a private original, such as a key, would be exposed by the file that it replaces.
  if ((original & S_IRGRP) == 0) mode &= ~static_cast<std::uint32_t>(S_IRWXG);
  if ((original & S_IROTH) == 0) mode &= ~static_cast<std::uint32_t>(S_IRWXO);
  const std::uint32_t readers = mode & (S_IRUSR | S_IRGRP | S_IROTH);
  const bool closes = mode != existing;
  mode |= original & (readers >> 2U);
  if (closes) {
    log(Level::warn, file + " gets the mode " + mode_text(mode) + " instead of " + mode_text(existing) +
                         ", because the original has " + mode_text(original) + "; set `mode` to choose another");
  }
  return mode;
}

CopiedFile::CopiedFile(bool checksum) {
  if (checksum) sha_.emplace();
}

CopiedFile::~CopiedFile() {
  if (!temporary_.empty()) unlink(temporary_.c_str());
}

std::shared_ptr<CopiedFile> CopiedFile::to_read(const std::string& path, bool checksum) {
  // NOLINTNEXTLINE(cppcoreguidelines-owning-memory): make_shared cannot call the private constructor
  std::shared_ptr<CopiedFile> file(new CopiedFile(checksum));
  file->path_ = path;
  const int opened = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
  const int failed = opened < 0 ? errno : 0;
  file->descriptor_ = Descriptor(opened);
  struct stat info{};
  // A socket cannot even be opened.
  if (failed == ENXIO && stat(path.c_str(), &info) == 0) refuse_unless_file(path, "read", info.st_mode);
  if (failed != 0) throw local_error(path, "read", failed);
  if (fstat(opened, &info) != 0) throw local_error(path, "read", errno);
  refuse_unless_file(path, "read", info.st_mode);
  file->size_ = static_cast<std::uint64_t>(info.st_size);
  file->mode_ = info.st_mode & kCopiedMode;
  return file;
}

std::shared_ptr<CopiedFile> CopiedFile::to_write(const std::string& path, std::optional<std::uint32_t> mode,
                                                 std::uint32_t original_mode, bool checksum, bool follows_link) {
  // NOLINTNEXTLINE(cppcoreguidelines-owning-memory): make_shared cannot call the private constructor
  std::shared_ptr<CopiedFile> file(new CopiedFile(checksum));
  auto target = follows_link ? follow_links(path) : std::optional(path);
  if (!target) throw local_error(path, "write", errno);
  struct stat info{};
  const bool exists = lstat(target->c_str(), &info) == 0;
  if (exists) {
    refuse_unless_file(path, "write", info.st_mode);
  } else if (errno != ENOENT) {
    throw local_error(path, "write", errno);
  }
  file->path_ = std::move(*target);
  file->mode_ = mode.value_or(original_mode);
  std::string temporary = file->path_ + ".opshost-XXXXXX";
  file->descriptor_ = Descriptor(mkostemp(temporary.data(), O_CLOEXEC));
  if (!file->descriptor_) throw local_error(path, "write", errno);
  file->temporary_ = temporary;
  if (exists && !mode) {
    std::uint32_t existing = info.st_mode & kCopiedMode;
    // The copy is ours. With another group, that group gets only what all others have.
    if (fchown(file->descriptor_.get(), static_cast<uid_t>(-1), info.st_gid) != 0)
      existing &= ~static_cast<std::uint32_t>(S_IRWXG) | (existing << 3U);
    file->mode_ = mode_over_existing(original_mode, existing, describe(Value(path), 300));
  }
  return file;
}

WriteRequests CopiedFile::read(const WriteTarget& target) {
  const std::size_t size = std::max<std::size_t>(kBlock / target.piece, 1) * target.piece;
  WriteRequests requests(target, at_, size, [this](std::span<char> room) {
    const std::ptrdiff_t filled = read_all(descriptor_.get(), room);
    if (filled < 0) throw local_error(path_, "read", static_cast<int>(-filled));
    const auto bytes = room.first(static_cast<std::size_t>(filled));
    add_to_checksum({bytes.data(), bytes.size()});
    at_ += bytes.size();
    return bytes.size();
  });
  return requests;
}

void CopiedFile::write(const std::vector<Piece>& pieces) {
  const std::uint64_t from = at_;
  for (const Piece& piece : pieces) {
    add_to_checksum(piece.view());
    const int failed = write_all(descriptor_.get(), piece.view());
    if (failed != 0) throw local_error(path_, "write", failed);
    at_ += piece.size;
  }
  // The disk begins now, so that it has little left to do at the end. Where it cannot, fsync does it all.
  (void)sync_file_range(descriptor_.get(), static_cast<off_t>(from), static_cast<off_t>(at_ - from),
                        SYNC_FILE_RANGE_WRITE);
}

void CopiedFile::put_in_place() {
  const int fd = descriptor_.get();
  // Not those of another user's file: its ACL could open the copy to that user.
  struct stat old{};
  if (lstat(path_.c_str(), &old) == 0 && S_ISREG(old.st_mode) && old.st_uid == geteuid()) {
    if (const auto failed = place::copy_extended_attributes(path_, fd)) {
      throw local_error(path_, "replace",
                        "it would lose its attribute " + failed->name + ": " + errno_text(failed->error));
    }
  }
  if (fchmod(fd, mode_) != 0 || fsync(fd) != 0 || rename(temporary_.c_str(), path_.c_str()) != 0) {
    throw local_error(path_, "write", errno);
  }
  temporary_.clear();
}

void CopiedFile::add_to_checksum(std::string_view bytes) {
  if (sha_) sha_->add(bytes);
}

std::optional<std::string> CopiedFile::sha256() const {
  if (!sha_) return std::nullopt;
  return to_hex(sha_->bytes());
}

}  // namespace opshost::ssh
