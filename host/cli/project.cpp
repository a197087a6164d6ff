#include "host/cli/project.hpp"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "host/cli/natives/front_end.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/runtime.hpp"

namespace opshost::cli {

namespace {

/// nullopt: use_project has not been called.
std::optional<Value>& project_in_use() {
  static std::optional<Value> project;
  return project;
}

std::optional<std::string> nearest_project_file() {
  std::error_code ignored;
  for (auto folder = std::filesystem::current_path(ignored); !folder.empty(); folder = folder.parent_path()) {
    const auto file = folder / "opshost.toml";
    if (std::filesystem::exists(std::filesystem::symlink_status(file, ignored))) return file.string();
    if (!folder.has_relative_path()) break;
  }
  return std::nullopt;
}

}  // namespace

const Value& use_project(const std::optional<std::string>& named, const Modules& modules) {
  auto& project = project_in_use();
  if (project) return *project;
  auto& fields = project.emplace();
  const auto file = named ? named : nearest_project_file();
  if (!file || named == kNoProject) return fields;
  // The session's runtime needs the script folders before it starts.
  Runtime reader({}, modules);
  fields = call_front_end(reader, "front/project", {*file, named.has_value()});
  std::vector<lua::ScriptFolder> folders;
  for (auto& folder : text_list_field(fields, "scripts"))
    folders.push_back({.path = std::move(folder), .named_by = text_field(fields, "file")});
  lua::use_project_folders(std::move(folders));
  if (const auto password = text_field(fields, "vault_password_file"); !password.empty())
    ::setenv("ANSIBLE_VAULT_PASSWORD_FILE", password.c_str(), 0);
  return fields;
}

std::optional<std::string> default_inventory() {
  if (const char* given = std::getenv("OPSHOST_INVENTORY"); given != nullptr && *given != '\0') return given;
  const auto& project = project_in_use();
  const auto sources = project ? text_field(*project, "inventory") : std::string();
  return sources.empty() ? std::nullopt : std::optional(sources);
}

}  // namespace opshost::cli
