#include "host/cli/check/script_parts.hpp"

#include <filesystem>
#include <set>

#include "host/cli/check/source/check.hpp"

namespace opshost::cli {

namespace {

std::optional<lua::ScriptSource> library_of(const std::string& module, Runtime& runtime) {
  const auto names = runtime.modules().names();
  const auto own = lua::stdlib_modules();
  // `require` prefers modules of opshost.
  if (std::ranges::find(names, module) != names.end() || std::ranges::find(own, module) != own.end())
    return std::nullopt;
  try {
    return lua::find_script(module, runtime.vm().options().script_path);
  } catch (const Error&) {
    return std::nullopt;
  }
}

}  // namespace

std::vector<ScriptPart> parts_of(const std::string& script, Runtime& runtime) {
  std::vector<ScriptPart> parts;
  auto source = find_named_script(script, runtime);
  if (source.built_in) return parts;
  parts.push_back({.name = script, .source = std::move(source)});
  std::set<std::string> known;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    for (const auto& module : required_modules(parts[i].source.text)) {
      if (!known.insert(module).second) continue;
      auto library = library_of(module, runtime);
      if (!library || library->built_in) continue;
      const auto file = library->chunk_name.substr(1);
      parts.push_back({.name = file, .source = std::move(*library)});
    }
  }
  return parts;
}

SessionOptions session_of(const std::string& script) {
  SessionOptions options;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(script, ignored)) return options;
  const auto folder = std::filesystem::path(script).parent_path().string();
  options.script_folders.push_back(folder.empty() ? "." : folder);
  return options;
}

}  // namespace opshost::cli
