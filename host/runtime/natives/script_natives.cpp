// Finds and reads script files without loading them, for stdlib.
#include <algorithm>
#include <array>
#include <filesystem>

#include "host/runtime/lua/source/old_names.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

std::optional<Fields> found_script(const RawString& name, std::optional<bool> only_built_in) {
  const auto& vm = Vm::of(name.state);
  auto folders = vm.options().script_path;
  if (!vm.script_folder().empty()) folders.insert(folders.begin(), vm.script_folder());
  if (only_built_in.value_or(false)) folders.clear();
  const auto found = find_script(current_module_name(std::string(name.text)), folders);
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

std::vector<Fields> source_tokens(const RawString& text) {
  constexpr std::array kKinds{"end", "name", "keyword", "string", "number", "symbol"};
  std::vector<Fields> tokens;
  SourceLexer lexer(text.text);
  for (auto token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
       token = lexer.next()) {
    tokens.push_back({{"kind", kKinds.at(static_cast<std::size_t>(token.kind))},
                      {"text", std::string(token.text)},
                      {"at", token.offset + 1}});
  }
  return tokens;
}

}  // namespace

void declare_script_natives(Module& natives) {
  natives.observe("current_module_name", current_module_name, {{"name"}}, "The name itself, unless it is an old one");
  natives.observe("find_script", found_script, {{"name"}, {"only_built_in"}},
                  "{text, file, is_built_in, is_main} of the file that `require` would load, or nil");
  natives.observe("script_listings", script_listings, {{"folders"}}, "Their modules and the built-in ones, by name");
  natives.observe("text_if_exists", text_if_exists, {{"path"}}, "Read a script that is no file of the run, or nil");
  natives.observe("source_tokens", source_tokens, {{"text"}}, "The tokens of Lua source as {kind, text, at}");
}

}  // namespace opshost::lua
