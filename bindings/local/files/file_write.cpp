// write_file: replaces a file atomically and durably. Readers see the old or the new content, never a mix.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>
#include <utility>

#include "bindings/common/extended_attributes.hpp"
#include "bindings/local/accounts.hpp"
#include "bindings/local/files/file_work.hpp"
#include "bindings/local/files/files.hpp"
#include "bindings/local/files/nearest_file.hpp"
#include "bindings/local/system_error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/follow_links.hpp"
#include "host/runtime/base/os/sync_folder.hpp"

namespace opshost::local {

namespace {

constexpr std::size_t kWritePiece = 1U << 20U;

/// Follows links, so that a link is kept and its target is replaced.
std::string end_of_links(const std::string& path) {
  auto target = follow_links(path);
  if (!target) throw file_error("write", path, errno);
  return std::move(*target);
}

std::string place_beside(const std::string& target, const std::string& ending) {
  constexpr std::size_t kLongestName = 200;  // of 255, with room for our suffix
  return joined(parent_of(target), "." + name_of(target).substr(0, kLongestName) + ".opshost-" + ending);
}

/// A temporary file beside the target. It replaces the target, or is deleted. `key` identifies the change in a run's
/// journal, so that a resume finds the file of a killed process; empty: no key.
class Replacement {
 public:
  Replacement(const std::string& target, const std::string& key) : target_(target) {
    path_ = place_beside(target, key.empty() ? "XXXXXX" : key);
    file_ = Descriptor(key.empty() ? mkostemp(path_.data(), O_CLOEXEC)
                                   : open(path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file_) throw parent_error("write", target, errno);
  }
  ~Replacement() {
    if (file_) unlink(path_.c_str());
  }
  Replacement(const Replacement&) = delete;
  Replacement& operator=(const Replacement&) = delete;

  void write(std::string_view content, const StopFlag& flag) {
    while (!content.empty()) {
      flag.check();
      const auto size = ::write(file_.get(), content.data(), std::min(content.size(), kWritePiece));
      if (size < 0 && errno == EINTR) continue;
      if (size < 0) fail(errno);
      content.remove_prefix(static_cast<std::size_t>(size));
    }
  }

  /// -1 in `wanted`: unchanged. `needs_group`: refuse if only the group cannot be set.
  void set_owner(const Ownership& wanted, bool needs_group) {
    struct stat now = {};
    if (fstat(file_.get(), &now) != 0) fail(errno);
    const auto none = Ownership();
    const bool other_user = wanted.uid != none.uid && wanted.uid != now.st_uid;
    const bool other_group = wanted.gid != none.gid && wanted.gid != now.st_gid;
    if (!other_user && !other_group) return;
    if (fchown(file_.get(), wanted.uid, wanted.gid) == 0) return;
    const int error = errno;
    const std::string whom = (other_user ? user_name(wanted.uid) : std::string()) +
                             (other_group ? ":" + group_name(wanted.gid) : std::string());
    if (error != EPERM) fail(error);
    if (!other_user && !needs_group) return;
    throw refusal("local.permission", "chown", target_, EPERM,
                  own_account() + " may not give " + quoted_path(target_) + " to " + whom +
                      ": only root can, so run opshost as root or write it as " + whom);
  }
  void set_mode(mode_t mode) {
    if (fchmod(file_.get(), mode) != 0) fail(errno);
  }

  /// Copies ACLs, security labels and other attributes, or refuses.
  void copy_attributes_of_target() {
    const auto failed = place::copy_extended_attributes(target_, file_.get());
    if (!failed) return;
    if (failed->error != EPERM && failed->error != EACCES && failed->error != ENOTSUP) fail(failed->error);
    throw refusal("local.permission", "setxattr", target_, failed->error,
                  quoted_path(target_) + " is unchanged, because it would lose its attribute " + failed->name + ": " +
                      errno_text(failed->error) + "; run opshost as root, or remove the attribute");
  }

  /// Replaces the target.
  void take_place() {
    if (fsync(file_.get()) != 0) fail(errno);
    if (rename(path_.c_str(), target_.c_str()) != 0) fail(errno);
    file_.reset();
    if (const int error = sync_folder(parent_of(target_)); error != 0) fail(error);
  }

 private:
  [[noreturn]] void fail(int error) const { throw file_error("write", target_, error); }

  std::string target_;
  std::string path_;
  Descriptor file_;
};

struct WritePlan {
  std::string path;
  std::string content;
  WriteFileOptions options;
  std::string key;  ///< key of the change
};

void write_whole(const WritePlan& plan, const StopFlag& flag) {
  const WriteFileOptions& options = plan.options;
  Ownership owner = find_ownership(options.owner, options.group);
  const std::string target = end_of_links(plan.path);
  struct stat before = {};
  const bool exists = stat(target.c_str(), &before) == 0;
  if (!exists && errno != ENOENT) throw file_error("write", target, errno);
  if (exists && !S_ISREG(before.st_mode))
    throw wrong_type("write", plan.path, type_text(before.st_mode) + ", not a file");
  if (exists && !options.owner) owner.uid = before.st_uid;
  if (exists && !options.group) owner.gid = before.st_gid;
  if (options.parents) make_directories(parent_of(target), 0755);
  const mode_t mode = options.mode ? place::parse_mode(*options.mode)
                      : exists     ? before.st_mode & 07777U
                                   : options.new_file_mode;

  Replacement replacement(target, plan.key);
  replacement.write(plan.content, flag);
  // In this order: a new owner clears capabilities and the setuid bits, and an ACL changes the mode.
  replacement.set_owner(owner, options.group || place::group_matters(mode));
  if (exists) replacement.copy_attributes_of_target();
  replacement.set_mode(mode);
  flag.check();
  replacement.take_place();
}

}  // namespace

void check_file_path(const std::string& path) {
  check_path(path);
  if (path.ends_with('/'))
    throw Error("usage.argument", "the path " + quoted_path(path) + " names a directory, not a file");
}

Awaitable<void> write_file(Call& call, std::string path, std::string content, WriteFileOptions options) {
  check_path(path);
  if (options.mode) place::parse_mode(*options.mode);
  check_file_path(path);
  auto work = [plan = WritePlan{std::move(path), std::move(content), std::move(options), call.change_key()}](
                  const StopFlag& flag) { write_whole(plan, flag); };
  co_await on_file_thread(call, std::move(work));
}

Awaitable<void> delete_leftover(Call& call, std::string path, std::string key) {
  auto work = [path = std::move(path), key = std::move(key)](const StopFlag&) {
    const auto target = follow_links(path);
    if (!target || key.empty()) return;
    const auto leftover = place_beside(*target, key);
    if (unlink(leftover.c_str()) != 0 && errno != ENOENT && errno != ENOTDIR)
      throw file_error("delete", leftover, errno);
  };
  co_await on_file_thread(call, std::move(work));
}

}  // namespace opshost::local
