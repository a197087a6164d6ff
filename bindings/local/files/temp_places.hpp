#pragma once
// Temporary files and directories of this process. They are deleted when it ends.
#include <mutex>
#include <string>
#include <vector>

namespace opshost::local {

class TempPlaces {
 public:
  static TempPlaces& of_this_process();

  /// Any thread; call right after creating the path.
  void add(std::string path);
  /// Lets the path outlive this process, and makes a link to it, by which a later one finds it. If the link cannot be
  /// made, the path stays temporary.
  void keep(const std::string& path, const std::string& link);
  /// The reverse, for all links that begin with `prefix`.
  void release(const std::string& prefix);
  /// True if the path is one of them, or inside one.
  bool has(const std::string& path);
  /// Deletes all paths with their content, and also those added later. Logs what cannot be deleted.
  void delete_all();

  TempPlaces(const TempPlaces&) = delete;
  TempPlaces& operator=(const TempPlaces&) = delete;

 private:
  TempPlaces() = default;
  std::mutex mutex_;
  std::vector<std::string> paths_;
  bool deleted_ = false;
};

}  // namespace opshost::local
