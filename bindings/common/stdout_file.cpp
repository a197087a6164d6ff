#include "bindings/common/stdout_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "bindings/common/extended_attributes.hpp"
#include "bindings/common/paths.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/follow_links.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/fiber/blocking.hpp"

namespace opshost::place {

namespace {

constexpr std::size_t kStdoutBlock = 1U << 20U;

}  // namespace

/// The temporary file. Its name is fixed, so the next attempt deletes what a killed process has left, and its lock
/// keeps out a second writer. Everything here blocks.
class StdoutFile::Part {
 public:
  explicit Part(const std::string& path) : given_(path) {
    const auto target = follow_links(path);
    if (!target) fail(errno_text(errno));
    target_ = *target;
    struct stat old = {};
    if (stat(target_.c_str(), &old) == 0 && !S_ISREG(old.st_mode)) fail("it is not a regular file");
    constexpr std::size_t kLongestName = 200;  // of 255, with room for the suffix
    path_ = target_.parent_path() / ("." + target_.filename().string().substr(0, kLongestName) + ".opshost-part");
    file_ = created();
  }
  ~Part() {
    if (file_) unlink(path_.c_str());
  }
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

  void append(std::string_view bytes) {
    if (const int error = write_file(file_.get(), bytes); error != 0) fail(errno_text(error));
    // The disk begins now, so that it has little left to do at the end. Where it cannot, fsync does it all.
    (void)sync_file_range(file_.get(), size_, static_cast<off_t>(bytes.size()), SYNC_FILE_RANGE_WRITE);
    size_ += static_cast<off_t>(bytes.size());
  }

  void replace_target() {
    keep_permissions();
    if (fsync(file_.get()) != 0 || rename(path_.c_str(), target_.c_str()) != 0) fail(errno_text(errno));
    file_.reset();
    if (const int error = sync_folder(target_.parent_path().string()); error != 0) {
      throw Error("command.stdout_file",
                  describe(Value(given_), 300) + " was replaced, but may not be on the disk: " + errno_text(error))
          .maybe_applied();
    }
  }

  [[noreturn]] void fail(const std::string& why) const {
    throw Error("command.stdout_file", "cannot write " + describe(Value(given_), 300) + " on this machine: " + why +
                                           (file_ ? "; the file is unchanged" : "; the command was not started"))
        .maybe_applied(static_cast<bool>(file_));
  }

 private:
  [[nodiscard]] Descriptor created() const {
    if (const Descriptor left(::open(path_.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC)); left) {
      lock(left);
      (void)unlink(path_.c_str());  // the next step reports a failure
    }
    Descriptor file(::open(path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file) fail(errno == EEXIST ? path_.string() + " is in the way, and cannot be deleted" : errno_text(errno));
    lock(file);
    return file;
  }

  void lock(const Descriptor& file) const {
    const bool has_lock = flock(file.get(), LOCK_EX | LOCK_NB) == 0;
    if (!has_lock && errno != EWOULDBLOCK) fail(errno_text(errno));
    struct stat opened = {};
    struct stat named = {};
    // Another writer may have renamed or deleted the file before it released the lock.
    const bool has_name =
        fstat(file.get(), &opened) == 0 && lstat(path_.c_str(), &named) == 0 && named.st_ino == opened.st_ino;
    if (!has_lock || !has_name) fail("another command is writing it");
  }

  /// Only those of our own file: another user must not get the output by creating the file first.
  void keep_permissions() const {
    struct stat old = {};
    if (stat(target_.c_str(), &old) != 0 || old.st_uid != geteuid()) return;
    // The mode is meant for the old group.
    if (fchown(file_.get(), old.st_uid, old.st_gid) != 0 && group_matters(old.st_mode)) return;
    if (const auto failed = copy_extended_attributes(target_.string(), file_.get())) {
      fail("it would lose its attribute " + failed->name + ": " + errno_text(failed->error));
    }
    if (fchmod(file_.get(), old.st_mode & 0777U) != 0) fail(errno_text(errno));
  }

  std::string given_;
  std::filesystem::path target_;
  std::filesystem::path path_;
  Descriptor file_;
  off_t size_ = 0;
};

void check_stdout_file(const std::optional<std::string>& path, const AcceptedCodes& accept, bool has_terminal) {
  if (!path) return;
  const auto refuse = [](const std::string& why) { throw Error("usage.argument", "stdout_file " + why); };
  if (path->empty() || path->ends_with('/') || path->contains('\0')) {
    refuse("is " + describe(Value(*path)) + ", which is not the path of a file");
  }
  refuse_tilde(*path, kLocalHomeAdvice);
  if (has_terminal) refuse("would get stderr too, and the terminal's line ends; omit `pty`");
  if (accepts_all(accept)) {
    refuse("would be replaced after a failure too; list the exit codes of success in `accept`, instead of \"any\"");
  }
}

Awaitable<std::shared_ptr<StdoutFile>> StdoutFile::open(Call& call, std::string path) {
  auto file = std::make_shared<StdoutFile>();
  auto create = [path = std::move(path)] { return std::make_shared<Part>(path); };
  file->part_ = co_await call.blocking().run_file_work(call, std::move(create));
  co_return file;
}

void StdoutFile::feed(std::string_view bytes) {
  if (discards_) return;
  if (collected_.empty()) collected_.reserve(kStdoutBlock + kStdoutBlock / 4);
  collected_.append(bytes);
}

bool StdoutFile::is_full() const { return collected_.size() >= kStdoutBlock; }

Awaitable<void> StdoutFile::write(Call& call) {
  auto append = [part = part_, bytes = std::exchange(collected_, {})] { part->append(bytes); };
  has_failed_ = true;
  co_await call.blocking().run_file_work(call, std::move(append));
  has_failed_ = false;
}

void StdoutFile::discard() {
  discards_ = true;
  collected_.clear();
}

Awaitable<void> StdoutFile::put_in_place(Call& call, bool is_open) {
  if (is_open) part_->fail("the command has ended, but a program that it started still has its output open");
  auto finish = [part = part_, bytes = std::exchange(collected_, {})] {
    part->append(bytes);
    part->replace_target();
  };
  co_await call.blocking().run_file_work(call, std::move(finish));
}

}  // namespace opshost::place
