#include "host/runtime/lua/source/script_files.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <span>
#include <sstream>
#include <utility>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/stdin_use.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/lua/source/embedded.hpp"

namespace opshost::lua {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kBuiltInFolder = "scripts/";
constexpr std::string_view kExtension = ".lua";
constexpr std::size_t kLargestScript = std::size_t{16} << 20U;

std::string as_path(const std::string& module) {
  std::string path = module;
  std::replace(path.begin(), path.end(), '.', '/');
  return path;
}

std::string as_module(std::string path) {
  path.resize(path.size() - kExtension.size());
  if (path.ends_with("/init")) path.resize(path.size() - 5);
  std::replace(path.begin(), path.end(), '/', '.');
  return path;
}

[[noreturn]] void cannot_read(const std::string& path, const std::string& problem) {
  const auto shown = printable(path);
  throw Error("script.not_readable", "cannot run " + shown + ": " + problem).on(shown);
}

/// The script in the same folder with the most similar name.
std::string similar_script(const std::string& path) {
  const fs::path wanted(path);
  const auto folder = wanted.parent_path().empty() ? fs::path(".") : wanted.parent_path();
  std::vector<std::string> names;
  std::error_code ignored;
  for (auto entry = fs::directory_iterator(folder, ignored); entry != fs::directory_iterator();
       entry.increment(ignored)) {
    if (entry->path().extension() == kExtension) names.push_back(entry->path().filename().string());
  }
  return did_you_mean(wanted.filename().string(), names);
}

void check_writable_by_owner_only(const std::string& path, const struct stat& status) {
  if ((status.st_mode & S_IWOTH) == 0) return;
  cannot_read(path, "it is world-writable, so anybody could run code as you; chmod o-w " + path);
}

/// Refuses a folder that everybody may write to, because anybody could replace the script. Sticky folders such as /tmp
/// are allowed.
void check_folder(const std::string& path) {
  auto folder = fs::path(path).parent_path().string();
  if (folder.empty()) folder = ".";
  struct stat status{};
  if (::stat(folder.c_str(), &status) != 0) return;
  if ((status.st_mode & S_IWOTH) == 0 || (status.st_mode & S_ISVTX) != 0) return;
  cannot_read(path, "its folder is world-writable, so anybody could run code as you; chmod o-w " + folder);
}

/// Reads at most `kLargestScript` bytes, in case the path is /dev/zero or a huge log.
std::string read_text(std::istream& file, const std::string& path) {
  std::string text;
  std::array<char, 65536> part;  // NOLINT(cppcoreguidelines-pro-type-member-init): read fills it
  while (file.read(part.data(), part.size()), file.gcount() > 0) {
    text.append(part.data(), static_cast<std::size_t>(file.gcount()));
    if (text.size() > kLargestScript) cannot_read(path, "it is longer than 16MiB, the limit for a script");
  }
  if (file.bad()) cannot_read(path, errno_text(errno));
  return text;
}

void check_is_text(const std::string& text, const std::string& path) {
  if (text.starts_with('\x1b'))
    cannot_read(path, "it is bytecode; opshost runs Lua source only, which can be reviewed");
  constexpr std::size_t kStart = 4;  // further on, a string may have NUL bytes
  if (const auto problem = raw_text_problem(text.substr(0, kStart))) {
    cannot_read(place_text(path, problem->place), problem->text);
  }
}

std::vector<std::string> candidates(const std::string& module) {
  const auto path = as_path(module);
  return {path + ".lua", path + "/init.lua"};
}

/// The file of exactly this name in one folder.
std::optional<ScriptSource> find_in(const std::string& folder, const std::string& module) {
  for (const auto& candidate : candidates(module)) {
    const auto path = (fs::path(folder) / candidate).string();
    std::error_code ignored;
    if (fs::is_regular_file(path, ignored)) return read_script_file(path);
  }
  return std::nullopt;
}

/// An exported file that is run by its path has only its own directory as a script folder. The copies of its private
/// modules (stdlib/internal/library/private.lua) are in the folder of the export, which is above that directory.
std::optional<ScriptSource> find_private_copy_above(const std::string& folder, const std::string& module) {
  if (!module.contains(".internal.copy_")) return std::nullopt;
  std::error_code ignored;
  for (auto above = fs::absolute(folder, ignored).lexically_normal(); above.has_relative_path();
       above = above.parent_path()) {
    // Any user could create the file in a directory such as /tmp.
    const auto permissions = fs::status(above.parent_path(), ignored).permissions();
    if ((permissions & fs::perms::others_write) != fs::perms::none) break;
    if (auto found = find_in(above.parent_path().string(), module)) return found;
  }
  return std::nullopt;
}

/// A file with a name that find_script knows, and its place in the order of the search: the folder, then x.lua before
/// x/init.lua.
struct Found {
  std::pair<std::size_t, bool> order;
  std::string path;
};

bool is_whole_folder(std::string_view path) { return path.ends_with("/init.lua"); }

bool is_among(const std::string& folder, std::span<const std::string> others) {
  return std::ranges::any_of(others, [&folder](const std::string& other) {
    std::error_code missing;
    return fs::equivalent(folder, other, missing);
  });
}

/// True for a link to a folder that it is in.
bool leads_back(const fs::directory_entry& entry) {
  std::error_code failed;
  if (!entry.is_symlink(failed)) return false;
  const auto target = fs::canonical(entry.path(), failed);
  const auto here = fs::canonical(entry.path().parent_path(), failed);
  return !failed && std::mismatch(target.begin(), target.end(), here.begin(), here.end()).first == target.end();
}

void add_files_of(const std::vector<std::string>& folders, std::size_t order,
                  std::map<std::string, std::vector<Found>>& found) {
  const auto& folder = folders[order];
  constexpr auto kHow = fs::directory_options::follow_directory_symlink | fs::directory_options::skip_permission_denied;
  std::error_code ignored;
  for (auto entry = fs::recursive_directory_iterator(folder, kHow, ignored);
       entry != fs::recursive_directory_iterator(); entry.increment(ignored)) {
    // A script folder inside another one, such as vendor/etcd, is listed under its own names.
    const bool is_searched =
        !entry->is_symlink(ignored) && entry->is_directory(ignored) && is_among(entry->path().string(), folders);
    if (is_searched || leads_back(*entry)) entry.disable_recursion_pending();
    const auto relative = entry->path().lexically_relative(folder).string();
    if (!relative.ends_with(kExtension) || !entry->is_regular_file(ignored)) continue;
    const auto name = as_module(relative);
    // No name leads to files such as "v1.2.lua" and ".old/x.lua".
    const auto paths = candidates(name);
    if (!std::ranges::contains(paths, relative)) continue;
    found[name].push_back({.order = {order, is_whole_folder(relative)}, .path = entry->path().string()});
  }
}

std::vector<ScriptFolder>& project_folders() {
  static std::vector<ScriptFolder> folders;
  return folders;
}

}  // namespace

std::string_view embedded_text(std::string_view path) { return embedded_file(path).text; }

std::vector<std::string> stdlib_modules() {
  constexpr std::string_view kFolder = "stdlib/";
  std::vector<std::string> names;
  for (const auto& file : embedded_files()) {
    if (!file.path.starts_with(kFolder)) continue;
    names.push_back(as_module(std::string(file.path.substr(kFolder.size()))));
  }
  return names;
}

ScriptSource read_script_file(const std::string& path) {
  if (path.contains('\0')) cannot_read(path, "its name has a NUL byte, which is not allowed");
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    const int error = errno;
    cannot_read(path, errno_text(error) + (error == ENOENT ? similar_script(path) : ""));
  }
  if (S_ISDIR(status.st_mode)) cannot_read(path, "it is a folder; name the Lua file in it");
  if (S_ISREG(status.st_mode)) {
    check_writable_by_owner_only(path, status);
    check_folder(path);
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) cannot_read(path, errno_text(errno));
  auto text = read_text(file, path);
  check_is_text(text, path);
  return {.text = std::move(text), .chunk_name = "@" + path, .built_in = false};
}

ScriptSource read_script_from_stdin() {
  const std::string path = "standard input";
  stdin_has_code() = true;
  auto text = read_text(std::cin, path);
  check_is_text(text, path);
  return {.text = std::move(text), .chunk_name = "=stdin", .built_in = false};
}

std::optional<ScriptSource> find_script(const std::string& module, const std::vector<std::string>& folders) {
  if (module.contains('\0')) return std::nullopt;
  for (const auto& folder : folders) {
    if (auto found = find_in(folder, module)) return found;
  }
  if (auto found = folders.empty() ? std::nullopt : find_private_copy_above(folders.front(), module)) return found;
  for (const auto& candidate : candidates(module)) {
    const auto path = std::string(kBuiltInFolder) + candidate;
    const auto text = embedded_text(path);
    if (!text.empty()) return ScriptSource{.text = std::string(text), .chunk_name = "@" + path, .built_in = true};
  }
  return std::nullopt;
}

std::vector<BuiltInScript> built_in_scripts() {
  std::vector<BuiltInScript> scripts;
  for (const auto& file : embedded_files()) {
    if (!file.path.starts_with(kBuiltInFolder) || !file.path.ends_with(kExtension)) continue;
    const auto path = file.path.substr(kBuiltInFolder.size());
    scripts.push_back({.name = as_module(std::string(path)), .path = path, .text = file.text});
  }
  return scripts;
}

std::vector<ScriptListing> list_scripts(const std::vector<std::string>& folders) {
  std::map<std::string, std::vector<Found>> found;
  for (std::size_t i = 0; i < folders.size(); ++i) {
    if (!is_among(folders[i], std::span(folders).first(i))) add_files_of(folders, i, found);
  }
  for (const auto& script : built_in_scripts()) {
    found[script.name].push_back({.order = {folders.size(), is_whole_folder(script.path)}, .path = "built in"});
  }
  std::vector<ScriptListing> list;
  for (auto& [name, files] : found) {
    std::ranges::sort(files, {}, &Found::order);
    const auto used = files.front().order.first;
    ScriptListing listing{.name = name, .path = files.front().path};
    if (used < folders.size()) listing.folder = folders[used];
    for (auto file = files.begin() + 1; file != files.end(); ++file) {
      const bool is_built_in = file->order.first == folders.size();
      listing.hides_built_in = listing.hides_built_in || (is_built_in && used < folders.size());
      if (!is_built_in) listing.hidden.push_back(std::move(file->path));
    }
    list.push_back(std::move(listing));
  }
  return list;
}

void use_project_folders(std::vector<ScriptFolder> folders) { project_folders() = std::move(folders); }

std::vector<ScriptFolder> known_script_folders() {
  std::vector<ScriptFolder> folders;
  if (const char* listed = std::getenv("OPSHOST_SCRIPTS")) {
    std::istringstream parts(listed);
    for (std::string part; std::getline(parts, part, ':');) {
      if (!part.empty()) folders.push_back({.path = part, .named_by = "OPSHOST_SCRIPTS"});
    }
  }
  folders.insert(folders.end(), project_folders().begin(), project_folders().end());
  if (const char* config = std::getenv("XDG_CONFIG_HOME"); config != nullptr && *config == '/') {
    folders.push_back({.path = std::string(config) + "/opshost/scripts"});
  } else if (const char* home = std::getenv("HOME"); home != nullptr && *home == '/') {
    folders.push_back({.path = std::string(home) + "/.config/opshost/scripts"});
  }
  folders.push_back({.path = "/etc/opshost/scripts"});
  return folders;
}

std::vector<std::string> default_script_folders() {
  std::vector<std::string> present;
  for (const auto& folder : known_script_folders()) {
    std::error_code ignored;
    if (fs::is_directory(folder.path, ignored)) present.push_back(folder.path);
  }
  return present;
}

}  // namespace opshost::lua
