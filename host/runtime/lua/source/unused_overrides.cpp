#include "host/runtime/lua/source/unused_overrides.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/lua/source/old_names.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::lua {

namespace {

struct SiteFile {
  std::string path;
  std::string module;  ///< the name that its path suggests
  bool is_loadable;    ///< `require` finds it by that name
};

/// The Lua files of a folder, also those that an editor saved as "site.lua.txt" or "SITE.LUA". Hidden ones are left
/// out.
void add_site_files(const std::string& folder, std::vector<SiteFile>& files) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (auto entry = fs::recursive_directory_iterator(folder, fs::directory_options::skip_permission_denied, ignored);
       entry != fs::recursive_directory_iterator(); entry.increment(ignored)) {
    if (entry->path().filename().string().starts_with('.')) {
      entry.disable_recursion_pending();
      continue;
    }
    const auto relative = entry->path().lexically_relative(folder).string();
    const auto lower = lower_case(relative);
    if (!(lower.ends_with(".lua") || lower.ends_with(".lua.txt")) || !entry->is_regular_file(ignored)) continue;
    auto module = relative.substr(0, lower.rfind(".lua"));
    const bool is_loadable = relative == module + ".lua" && module.find('.') == std::string::npos;
    if (module.ends_with("/init")) module.resize(module.size() - 5);
    std::ranges::replace(module, '/', '.');
    files.push_back({.path = entry->path().string(), .module = module, .is_loadable = is_loadable});
  }
}

std::string last_name_of(const std::string& module) { return module.substr(module.rfind('.') + 1); }
std::string library_of(const std::string& module) { return module.substr(0, module.find('.')); }

/// The built-in module that a file of this name is probably meant to replace.
std::optional<std::string> intended_module(const std::string& name, const std::vector<std::string>& built_in) {
  auto module = lower_case(name);
  // A copy of the whole folder scripts/ inside the script folder.
  if (module.starts_with("scripts.")) module.erase(0, module.find('.') + 1);
  module = current_module_name(module);
  std::vector<std::string> of_library;
  std::vector<std::string> last_names;
  for (const auto& known : built_in) {
    if (known == module) return known;
    const bool is_in_misspelt_library =
        known.ends_with(last_name_of(module)) &&
        known == current_module_name(library_of(known) + module.substr(library_of(module).size())) &&
        nearest_name(library_of(module), std::vector{library_of(known)});
    if (is_in_misspelt_library) return known;
    if (library_of(known) != library_of(module)) continue;
    of_library.push_back(known);
    last_names.push_back(last_name_of(known));
  }
  const auto last_name = nearest_name(last_name_of(module), last_names);
  if (!last_name) return std::nullopt;
  std::erase_if(of_library, [&](const std::string& known) { return last_name_of(known) != *last_name; });
  return nearest_name(module, of_library).value_or(of_library.front());
}

/// The strings in a file; none if it cannot be read, which `require` reports when it needs the file.
std::set<std::string> strings_in(const std::string& path) {
  std::set<std::string> strings;
  try {
    const auto source = read_script_file(path);
    SourceLexer lexer(source.text);
    for (auto token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
         token = lexer.next()) {
      if (token.kind == Token::Kind::string) strings.emplace(token.text);
    }
  } catch (const Error&) {
    return {};
  }
  return strings;
}

bool is_own_module(const SiteFile& file, const std::vector<SiteFile>& files) {
  return file.is_loadable && std::ranges::any_of(files, [&file](const SiteFile& other) {
           const auto strings = strings_in(other.path);
           if (&other == &file) return strings.contains("ops.procedure");
           return strings.contains(file.module);
         });
}

}  // namespace

std::vector<std::string> unused_overrides(const std::vector<std::string>& folders,
                                          const std::vector<std::string>& fixed_modules) {
  std::vector<SiteFile> files;
  for (const auto& folder : std::set(folders.begin(), folders.end())) add_site_files(folder, files);
  if (files.empty()) return {};
  std::vector<std::string> built_in;
  std::map<std::string, std::string> paths;
  for (const auto& script : built_in_scripts()) {
    built_in.push_back(script.name);
    paths.emplace(script.name, script.path);
  }
  std::vector<std::string> messages;
  for (const auto& file : files) {
    const auto unused = printable(file.path) + " is not used";
    if (std::ranges::find(fixed_modules, file.module) != fixed_modules.end()) {
      messages.push_back(unused + ": " + file.module + " is part of opshost and cannot be replaced; rename the file");
      continue;
    }
    if (file.is_loadable && paths.contains(current_module_name(file.module))) continue;
    const auto intended = intended_module(file.module, built_in);
    if (!intended || (lower_case(file.module) != *intended && is_own_module(file, files))) continue;
    messages.push_back(unused + " as a replacement of a built-in module. To replace " + *intended + ", name it " +
                       paths.at(*intended) + " in its script folder");
  }
  std::ranges::sort(messages);
  return messages;
}

}  // namespace opshost::lua
