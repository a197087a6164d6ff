// What the static check and the prompt need from the runtime. The check uses the same rules and messages as a run.
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/prompt_source.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/declare/normalize.hpp"
#include "host/runtime/declare/result_fields.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declaration_tables.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

std::string problem_of_literal(lua::RawValue type, const lua::RawString& literal, const lua::RawString& name) {
  return lua::literal_problem(type.state, lua::declared_type_at(type.state, type.index), literal.text, name.text);
}

std::optional<std::string> similar_field(lua::RawValue record, const std::string& name) {
  return lua::meant_field(lua::declared_type_at(record.state, record.index), name);
}

std::string handles_with_method(const std::string& method, const lua::Context* context) {
  for (const auto* module : context->modules->declared()) {
    if (auto text = handles_with(*module, method); !text.empty()) return text;
  }
  return {};
}

std::optional<std::string> problem_of_use(lua::RawValue table, const std::optional<std::string>& allowed) {
  const auto field = [&table](const char* name) { return lua::field_text(table.state, table.index, name); };
  FunctionInfo function{
      .module = field("module"), .owner = field("owner"), .name = field("name"), .touches = field("touches")};
  std::map<std::string, Effect> uses;
  for (const auto effect : {Effect::observe, Effect::change, Effect::destroy}) {
    if (field("effect") == effect_name(effect)) function.effect = effect;
    if (allowed == effect_name(effect)) uses.emplace(function.module, effect);
  }
  return gate::undeclared_use(function, uses);
}

bool has_script(const lua::RawString& module, std::vector<std::string> folders) {
  std::ranges::copy(lua::Vm::of(module.state).options().script_path, std::back_inserter(folders));
  try {
    return lua::find_script(std::string(module.text), folders).has_value();
  } catch (const Error&) {
    return true;  // it exists; the loader reports why it cannot be read
  }
}

lua::OnStack type_of_value(lua::RawValue value) {
  auto [state, index] = value;
  const Type* type = lua::record_of(state, index);
  if (const auto* box = lua::to_any_handle(state, index)) {
    type = &box->handle_class->type;
  } else if (lua_type(state, index) == LUA_TUSERDATA && luaL_getmetafield(state, index, "__handle") != 0) {
    type = static_cast<const Type*>(lua_touserdata(state, -1));  // a handle of stdlib/internal/declare.lua
  }
  lua::push_declaration(state, type);
  return {};
}

lua::OnStack chunk_environment(lua::RawValue caller) {
  auto& vm = lua::Vm::of(caller.state);
  vm.push_chunk_environment();
  lua_xmove(vm.state(), caller.state, 1);
  return {};
}

std::vector<std::string> folder_entries(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(folder, failure), end; entry != end; entry.increment(failure))
    names.push_back(entry->path().filename().string() + (entry->is_directory(failure) ? "/" : ""));
  return names;
}

std::vector<std::string> all_modules(lua::RawValue caller) { return lua::Vm::of(caller.state).module_names(); }
std::string typed_as_lua(const std::string& text) { return prompt_source(text); }
std::string redacted_lua(const std::string& text) { return redact(text, TextKind::lua); }
std::string string_literal(const std::string& text) { return describe(Value(text), std::string::npos); }

}  // namespace

void declare_source_analysis(lua::Module& natives) {
  natives.observe("literal_problem", problem_of_literal, {{"type"}, {"literal"}, {"name"}}, "Empty if it matches");
  natives.observe("meant_field", similar_field, {{"record"}, {"name"}}, "The field that a wrong name may mean");
  natives.observe("handles_with", handles_with_method, {{"method"}}, "Which handles have it, and how to get one");
  natives.observe("undeclared_use", problem_of_use, {{"function"}, {"allowed"}}, "The gate's refusal, or nil");
  natives.observe("has_script", has_script, {{"module"}, {"folders"}}, "Search these and the script folders");
  natives.observe("declared_type", type_of_value, {{"value"}}, "The type of a handle or of a result, or nil");
  natives.observe("chunk_environment", chunk_environment, {{"unused"}}, "The variables of the prompt");
  natives.observe("module_names", all_modules, {{"unused"}}, "All that `require` finds");
  natives.observe("folder_entries", folder_entries, {{"folder"}}, "Its names; those of folders end with /");
  natives.observe("prompt_source", typed_as_lua, {{"text"}}, "A line of the prompt as plain Lua");
  natives.observe("redact_lua", redacted_lua, {{"text"}}, "Lua source with *** in place of secrets");
  natives.observe("lua_string", string_literal, {{"text"}}, "The text in quotes, with escapes");
}

}  // namespace opshost::cli
