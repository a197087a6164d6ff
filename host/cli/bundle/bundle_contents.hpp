#pragma once
// What goes into a bundle. Nothing does because it looks harmless: only Lua, inventories that are written anew, and
// files that a person names. So keys, files of passwords and kinds of secrets that nobody has thought of stay behind.
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

struct BundledFile {
  std::string text{};
  std::filesystem::path source{};  ///< if not empty, it is copied in place of `text`
  std::filesystem::perms permissions = std::filesystem::perms(0644);
};

/// All functions throw Error, or std::filesystem::filesystem_error.
class BundleContents {
 public:
  /// `site`: the canonical path of the folder that becomes site/.
  BundleContents(std::filesystem::path site, Runtime& runtime) : site_(std::move(site)), runtime_(runtime) {}

  /// Takes a file as it is. Call it before add_scripts().
  void add_named(const std::string& name);
  /// Call it before add_scripts(). Returns its path for --inventory in the bundle.
  std::string add_inventory(const std::string& name, const std::vector<std::string>& variables);
  /// The Lua files in and below `folder`, as `to` in the bundle.
  void add_scripts(const std::filesystem::path& folder, const std::filesystem::path& to);
  void add(const std::filesystem::path& to, BundledFile file);

  /// Throws if a named file has found no place in the bundle. Call it after add_scripts().
  void check_named() const;

  /// By their paths in the bundle.
  [[nodiscard]] const std::map<std::filesystem::path, BundledFile>& files() const { return files_; }
  /// True if an inventory has this one of the variables that were named.
  [[nodiscard]] bool has_variable(const std::string& name) const { return variables_.contains(name); }
  /// All that stays behind, for a person.
  [[nodiscard]] std::string left_out() const;

 private:
  /// False: it has taken nothing from this folder.
  bool add_folder(const std::filesystem::path& folder, const std::filesystem::path& to);
  void add_script(const std::filesystem::path& file, const std::filesystem::path& to);
  [[nodiscard]] std::string shown(const std::filesystem::path& path) const;

  std::filesystem::path site_;
  Runtime& runtime_;
  std::map<std::filesystem::path, BundledFile> files_;
  std::set<std::filesystem::path> taken_;  ///< named files, and the sources of inventories
  std::set<std::filesystem::path> named_;
  std::set<std::string> variables_;
  std::size_t foreign_inventories_ = 0;
  std::vector<std::string> files_left_;
  std::string variables_left_;
};

/// True if `path` is `folder` or below it, by their names.
bool is_in_folder(const std::filesystem::path& path, const std::filesystem::path& folder);

}  // namespace opshost::cli
