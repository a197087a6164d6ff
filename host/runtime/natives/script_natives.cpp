// Finds and reads script files without loading them, for stdlib.
#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/journal/store/run_store.hpp"
#include "host/runtime/journal/store/shared_files.hpp"
#include "host/runtime/lua/source/manifests.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

std::vector<std::string> searched_folders(const RawValue& caller) {
  const auto& vm = Vm::of(caller.state);
  auto folders = vm.options().script_path;
  if (!vm.script_folder().empty()) folders.insert(folders.begin(), vm.script_folder());
  return folders;
}

std::vector<Fields> library_manifests(const std::string& name, const std::vector<std::string>& folders) {
  std::vector<Fields> all;
  for (const auto& found : find_manifests(name, folders)) {
    all.push_back({{"name", found.name},
                   {"folder", found.folder},
                   {"file", found.source.chunk_name.substr(1)},
                   {"text", found.source.text}});
  }
  return all;
}

/// The path depends only on the content, so a plan, its run and a resume get the same one.
std::optional<std::string> unpack_built_in(const std::string& relative) {
  namespace fs = std::filesystem;
  const auto text = embedded_text("scripts/" + relative);
  if (text.data() == nullptr) return std::nullopt;
  constexpr std::size_t kDigits = 16;
  const auto folder = fs::absolute(journal::state_folder()) / "library-files";
  const auto path = folder / (sha256_hex(text).substr(0, kDigits) + "-" + fs::path(relative).filename().string());
  std::error_code failed;
  if (fs::exists(path, failed)) return path.string();
  int error = fs::create_directories(folder, failed) ? journal::share_with_group(folder.string()) : failed.value();
  if (error == 0) error = journal::replace_state_file(path.string(), text);
  if (error != 0) {
    throw Error("journal.not_writable",
                "cannot unpack the built-in file " + relative + " to " + path.string() + ": " + errno_text(error));
  }
  return path.string();
}

std::optional<std::string> built_in_text(const std::string& relative) {
  const auto text = embedded_text("scripts/" + relative);
  return text.data() == nullptr ? std::nullopt : std::optional(std::string(text));
}

bool path_exists(const std::string& path) {
  std::error_code missing;
  return std::filesystem::exists(path, missing);
}

std::string opshost_version() { return std::string(build_info().version); }

std::optional<Fields> found_script(const RawString& name, std::optional<bool> only_built_in) {
  const auto& vm = Vm::of(name.state);
  auto folders = searched_folders({.state = name.state, .index = 1});
  if (only_built_in.value_or(false)) folders.clear();
  const auto found = find_script(std::string(name.text), folders);
  if (!found) return std::nullopt;
  const auto file = found->chunk_name.substr(1);
  std::error_code missing;
  const bool is_main =
      !vm.loaded_files().empty() && std::filesystem::equivalent(vm.loaded_files().front().name, file, missing);
  return Fields{{"text", found->text}, {"file", file}, {"is_built_in", found->built_in}, {"is_main", is_main}};
}

std::vector<Fields> script_listings(const std::vector<std::string>& folders) {
  std::vector<Fields> all;
  for (const auto& script : list_scripts(folders)) {
    all.push_back({{"name", script.name},
                   {"path", script.path},
                   {"folder", script.folder},
                   {"hides_built_in", script.hides_built_in},
                   {"hidden", ValueList(script.hidden.begin(), script.hidden.end())}});
  }
  return all;
}

std::optional<std::string> text_if_exists(const std::string& path) {
  std::error_code missing;
  return std::filesystem::exists(path, missing) ? std::optional(read_script_file(path).text) : std::nullopt;
}

std::vector<std::string> own_modules(const Context* context) {
  auto names = context->modules->names();
  for (auto& name : stdlib_modules()) names.push_back(std::move(name));
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Fields built_in_paths() {
  Fields paths;
  for (const auto& script : built_in_scripts()) paths.emplace(script.name, std::string(script.path));
  return paths;
}

/// Includes files that an editor saved as "site.lua.txt" or "SITE.LUA", but no hidden ones.
std::vector<Fields> script_folder_files(RawValue caller) {
  namespace fs = std::filesystem;
  const auto& folders = Vm::of(caller.state).options().script_path;
  std::vector<Fields> files;
  std::error_code ignored;
  for (const auto& folder : std::set(folders.begin(), folders.end())) {
    for (fs::recursive_directory_iterator entry(folder, fs::directory_options::skip_permission_denied, ignored), end;
         entry != end; entry.increment(ignored)) {
      const auto& path = entry->path();
      const auto name = lower_case(path.filename().string());
      if (name.starts_with('.')) {
        entry.disable_recursion_pending();
      } else if ((name.ends_with(".lua") || name.ends_with(".lua.txt")) && entry->is_regular_file(ignored)) {
        files.push_back({{"path", path.string()},
                         {"shown", printable(path.string())},
                         {"relative", path.lexically_relative(folder).string()}});
      }
    }
  }
  return files;
}

// next_token(only_peek) -> kind, text, first byte, last byte. Upvalues: the lexer, and its source to keep it alive.
int next_token(lua_State* state) {
  static constexpr std::array kKinds{"end", "name", "keyword", "string", "number", "symbol", "broken"};
  auto& lexer = *static_cast<SourceLexer*>(lua_touserdata(state, lua_upvalueindex(1)));
  const auto token = lua_toboolean(state, 1) != 0 ? SourceLexer(lexer).next() : lexer.next();
  lua_pushstring(state, kKinds.at(static_cast<std::size_t>(token.kind)));
  lua_pushlstring(state, token.text.data(), token.text.size());
  lua_pushnumber(state, static_cast<lua_Number>(token.offset + 1));
  lua_pushnumber(state, static_cast<lua_Number>(token.offset + token.source.size()));
  return 4;
}

OnStack source_lexer(const RawString& source) {
  static_assert(std::is_trivially_destructible_v<SourceLexer>);
  new (lua_newuserdata(source.state, sizeof(SourceLexer))) SourceLexer(source.text);
  lua_pushvalue(source.state, 1);
  lua_pushcclosure(source.state, next_token, 2);
  return {};
}

}  // namespace

void declare_script_natives(Module& natives) {
  natives.observe("find_script", found_script, {{"name"}, {"only_built_in"}},
                  "{text, file, is_built_in, is_main} of the file that `require` would load, or nil");
  natives.observe("searched_folders", searched_folders, {{"unused"}}, "The folders of `require`, in their order");
  natives.observe("library_manifests", library_manifests, {{"name"}, {"folders"}},
                  "{name, folder, file, text} of each library.lua of that library; \"\": of all");
  natives.observe("unpack_built_in", unpack_built_in, {{"relative"}}, "A copy of a file of scripts/ on disk, or nil");
  natives.observe("built_in_text", built_in_text, {{"relative"}}, "The content of a file of scripts/, or nil");
  natives.observe("path_exists", path_exists, {{"path"}}, "True for a file or folder; no mock of a test sees it");
  natives.observe("opshost_version", opshost_version, {}, "The version of this program");
  natives.observe("script_listings", script_listings, {{"folders"}}, "Their modules and the built-in ones, by name");
  natives.observe("text_if_exists", text_if_exists, {{"path"}}, "Read a script that is no file of the run, or nil");
  natives.observe("own_modules", own_modules, {}, "The sorted names of the bindings and of stdlib's modules");
  natives.observe("built_in_paths", built_in_paths, {}, "The path of each built-in module in a script folder");
  natives.observe("script_folder_files", script_folder_files, {{"unused"}}, "Lua files as {path, shown, relative}");
  natives.observe("source_lexer", source_lexer, {{"text"}}, "A function that returns the next token of Lua source");
}

}  // namespace opshost::lua
