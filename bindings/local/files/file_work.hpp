#pragma once
// Helpers of all file functions.
#include <sys/stat.h>

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "bindings/local/files/files.hpp"
#include "host/runtime/fiber/blocking.hpp"

namespace opshost::local {

/// Set on the loop when the call is stopped; long work on the file thread checks it.
class StopFlag {
 public:
  void set() { stopped_ = true; }
  /// Throws if the call was stopped.
  void check() const;

 private:
  std::atomic<bool> stopped_{false};
};

/// Runs `work(flag)` on the file thread. `work` must own everything it uses.
template <class Work>
Awaitable<std::invoke_result_t<Work, const StopFlag&>> on_file_thread(Call& call, Work work) {
  auto flag = std::make_shared<StopFlag>();
  const auto reaction = call.stop().on_stop([flag] { flag->set(); });
  auto job = [flag, work = std::move(work)] { return work(*flag); };
  co_return co_await call.blocking().run_file_work(call, std::move(job));
}

/// Throws usage.argument for an invalid path.
void check_path(const std::string& path);

/// Explains a failed operation: the path, the system's error and what to do. `operation`: "read", "write", "list",
/// "delete", ... Blocking: it reads the file system.
Error file_error(const std::string& operation, const std::string& path, int number);

/// Explains why nothing can be created in a directory: it is missing, not writable, ...
Error parent_error(const std::string& operation, const std::string& path, int number);

/// "a directory", "a named pipe"
std::string type_text(mode_t mode);
/// `what`: "a directory, not a file"
Error wrong_type(const std::string& operation, const std::string& path, const std::string& what);

/// The path in quotes, on one line without control characters.
std::string quoted_path(const std::string& path);

/// Creates a directory and the missing ones above it.
void make_directories(const std::string& path, mode_t mode);

/// Owner and group to set; -1: unchanged.
struct Ownership {
  uid_t uid = static_cast<uid_t>(-1);
  gid_t gid = static_cast<gid_t>(-1);
};
/// Throws local.user_unknown.
Ownership find_ownership(const std::optional<std::string>& owner, const std::optional<std::string>& group);

/// Caches names of users and groups: each lookup may ask a directory service.
class OwnerNames {
 public:
  const std::string& user(uid_t uid);
  const std::string& group(gid_t gid);

 private:
  std::map<uid_t, std::string> users_;
  std::map<gid_t, std::string> groups_;
};

FileInfo describe_file(const std::string& path, const std::string& name, const struct stat& info, OwnerNames& names);

/// Throws Error("usage.argument") for a path to delete that ends in "." or "..".
void check_last_part(const std::string& path);
/// Throws Error("usage.argument") for a path that no file can have.
void check_file_path(const std::string& path);

}  // namespace opshost::local
