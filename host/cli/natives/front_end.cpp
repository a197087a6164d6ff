#include "host/cli/natives/front_end.hpp"

#include <set>

#include "host/cli/check/script_kind.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/cli/run/advice.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/unresolved_names.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/source/embedded.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/runtime.hpp"

namespace opshost::cli {

namespace {

Any program_facts() {
  const auto exit_code = [](const ExitCodeInfo& info) {
    return present_fields({{"code", static_cast<int>(info.code)},
                           {"meaning", std::string(info.meaning)},
                           {"advice", std::string(info.advice)}});
  };
  const auto global = [](const GlobalInfo& info) {
    return ValueMap{{"name", std::string(info.name)}, {"fields", text_list(info.fields)}};
  };
  const auto removed = [](const RemovedName& info) {
    return ValueMap{{"name", std::string(info.name)}, {"instead", std::string(info.instead)}};
  };
  return ValueMap{{"version", std::string(build_info().version)},
                  {"exit_codes", list_of(kExitCodes, exit_code)},
                  {"globals", list_of(global_names(), global)},
                  {"removed", list_of(removed_names(), removed)}};
}

Any embedded_below(const std::string& prefix) {
  ValueList files;
  for (const auto& [path, text, bytecode] : embedded_files()) {
    if (!path.starts_with(prefix)) continue;
    files.emplace_back(ValueMap{{"path", std::string(path.substr(prefix.size()))}, {"text", std::string(text)}});
  }
  return files;
}

Any loaded_modules(const lua::Context* context) {
  return {list_of(context->modules->declared(), [](const ModuleInfo* module) { return module->name; })};
}

void add_type_names(const Type* type, std::set<const Type*>& seen, std::set<std::string>& names) {
  if (type == nullptr || !seen.insert(type).second) return;
  const bool has_page = type->kind == Kind::record || type->kind == Kind::handle || type->kind == Kind::enumeration;
  if (has_page && !type->name.starts_with('"')) names.insert(type->name);
  add_type_names(type->element, seen, names);
  for (const auto* alternative : type->alternatives) add_type_names(alternative, seen, names);
  for (const auto& field : type->fields) add_type_names(field.type, seen, names);
}

/// For Tab: building the tables of all declarations would add a quarter to its time.
Any declared_names(const lua::Context* context) {
  std::set<const Type*> seen;
  std::set<std::string> names;
  for (const auto* module : context->modules->declared()) {
    names.insert(module->name);
    auto functions = module->functions;
    for (const auto& handle : module->handles) {
      add_type_names(handle.type, seen, names);
      functions.insert(functions.end(), handle.methods.begin(), handle.methods.end());
    }
    for (const auto& function : functions) {
      names.insert(function->qualified());
      add_type_names(function->result, seen, names);
      for (const auto& param : function->params) add_type_names(param.type, seen, names);
    }
    for (const auto* type : module->types) add_type_names(type, seen, names);
    for (const auto& error : module->errors) add_type_names(error.detail, seen, names);
  }
  return {text_list(names)};
}

std::optional<std::string> procedure_summary(const std::string& name) {
  const auto script = lua::find_script(name, lua::default_script_folders());
  if (!script || kind_of(script->text) != ScriptKind::procedure) return std::nullopt;
  return summary_of(script->text);
}

std::string program_words() { return program_for_runs(); }

// advice_for(error) -> the advice for an error of a loaded module
int advice_native(lua_State* state) {
  auto& runtime = *static_cast<Runtime*>(lua_touserdata(state, lua_upvalueindex(1)));
  return lua::native_body(state, [&] {
    lua::push_value(state, advice_for(lua::to_error(state, 1), runtime));
    return 1;
  });
}

}  // namespace

Value present_fields(ValueMap fields) {
  std::erase_if(fields, [](const auto& field) { return field.second.is_null() || field.second == Value(""); });
  return fields;
}

std::vector<std::string> text_list_field(const Value& table, const char* name) {
  std::vector<std::string> texts;
  const auto* field = table.field(name);
  if (const auto* list = field == nullptr ? nullptr : field->get_if<ValueList>()) {
    for (const auto& element : *list) {
      if (const auto* text = element.get_if<std::string>()) texts.push_back(*text);
    }
  }
  return texts;
}

void add_front_natives(lua_State* state, Runtime& runtime) {
  static const lua::Module module = [] {
    lua::Module natives("", "");
    natives.observe("program_facts", program_facts, {}, "{version, exit_codes, globals, removed}");
    natives.observe("embedded_below", embedded_below, {{"prefix"}}, "Embedded files as {path after the prefix, text}");
    natives.observe("loaded_modules", loaded_modules, {}, "The names of the declared modules, in order");
    natives.observe("declared_names", declared_names, {}, "Of the loaded modules, their functions and their types");
    natives.observe("procedure_summary", procedure_summary, {{"name"}}, "Of a library's procedure; nil: it is none");
    natives.observe("program_for_runs", program_words, {}, "How a printed command begins: \"opshost\"");
    natives.observe("is_unresolved", unresolved_names::has, {{"name"}}, "True if its last lookup has failed");
    natives.observe("say", say, {{"text"}}, "Write to stderr, without secrets and control characters");
    for (const auto declare : {declare_copy_natives, declare_file_access, declare_formatting, declare_plan_table,
                               declare_prompt_natives, declare_run_tables, declare_source_analysis})
      declare(natives);
    return natives;
  }();
  lua::push_natives(state);
  if (lua::field_flag(state, -1, "advice_for")) return lua_pop(state, 1);
  for (const auto& function : module.functions()) {
    lua::push_callable(state, *function);
    lua_setfield(state, -2, function->name.c_str());
  }
  lua_pushlightuserdata(state, &runtime);
  lua_pushcclosure(state, advice_native, 1);
  lua_setfield(state, -2, "advice_for");
  lua_pop(state, 1);
}

Value call_front_end(Runtime& runtime, const char* file, const ValueList& arguments) {
  lua_State* state = runtime.vm().state();
  const auto push_call = [&](lua_State* inner) {
    add_front_natives(inner, runtime);
    lua::push_internal(inner, file);
    for (const auto& argument : arguments) lua::push_value(inner, argument);
    return 1 + static_cast<int>(arguments.size());
  };
  if (int count = 0; !lua::protect(state, push_call, count)) {
    const auto error = lua::to_error(state, -1);
    lua_pop(state, 1);
    throw Error(error);
  }
  Value result;
  const auto outcome = runtime.run_prepared(static_cast<int>(arguments.size()), [&](lua_State* thread, int results) {
    if (results > 0) result = lua::value_from_lua(thread, 1);
  });
  if (!outcome.returned) throw Error(outcome.error);
  return result;
}

std::string front_end_text(Runtime& runtime, const char* file, const ValueList& arguments) {
  return std::get<std::string>(call_front_end(runtime, file, arguments).data());
}

}  // namespace opshost::cli
