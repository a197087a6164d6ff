#include "host/runtime/lua/source/manifests.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <string_view>

namespace opshost::lua {

namespace {

constexpr const char* kManifestFile = "library.lua";

/// Has none of the checks of read_script_file: an unsafe file that is no manifest must not stop a run.
bool is_manifest(const std::filesystem::path& file) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file, ignored)) return false;
  std::ifstream text(file, std::ios::binary);
  for (std::string line; std::getline(text, line);) {
    const auto code = std::string_view(line).substr(0, line.find("--"));
    const auto has = [code](std::string_view part) { return code.contains(part); };
    if (has("require") && (has("\"ops.library\"") || has("'ops.library'"))) return true;
  }
  return false;
}

/// A name with a dot cannot be the first part of a module's name.
std::set<std::string> library_names_in(const std::string& folder) {
  std::set<std::string> names;
  std::error_code ignored;
  for (std::filesystem::directory_iterator entry(folder, ignored), end; entry != end; entry.increment(ignored)) {
    auto name = entry->path().filename().string();
    if (!name.contains('.')) names.insert(std::move(name));
  }
  return names;
}

}  // namespace

std::vector<Manifest> find_manifests(const std::string& name, const std::vector<std::string>& folders) {
  std::vector<Manifest> found;
  if (name.find_first_of(std::string_view("./\0", 3)) != std::string::npos) return found;
  for (const auto& folder : folders) {
    for (const auto& library : name.empty() ? library_names_in(folder) : std::set{name}) {
      const auto file = std::filesystem::path(folder) / library / kManifestFile;
      const auto is_same = [&](const Manifest& known) {
        std::error_code missing;
        return known.name == library && std::filesystem::equivalent(known.source.chunk_name.substr(1), file, missing);
      };
      if (is_manifest(file) && std::ranges::none_of(found, is_same))
        found.push_back({.name = library, .folder = folder, .source = read_script_file(file.string())});
    }
  }
  for (const auto& script : built_in_scripts()) {
    const auto library = script.name.substr(0, script.name.find('.'));
    if (script.name != library + ".library" || (!name.empty() && name != library)) continue;
    if (auto source = find_script(script.name, {}))
      found.push_back({.name = library, .folder = "", .source = std::move(*source)});
  }
  return found;
}

std::string script_root(const std::string& folder) {
  std::error_code ignored;
  if (folder.empty()) return folder;
  auto directory = (std::filesystem::absolute(folder, ignored) / "").lexically_normal().parent_path();
  for (; directory.has_relative_path(); directory = directory.parent_path()) {
    if (!is_manifest(directory / kManifestFile)) continue;
    const auto root = directory.parent_path();
    const auto cwd = std::filesystem::current_path(ignored);
    return (folder.starts_with('/') || cwd.empty() ? root : root.lexically_relative(cwd)).string();
  }
  return folder;
}

}  // namespace opshost::lua
