// Loading chunks and modules for stdlib.
#include <algorithm>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/memory/c_stack.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/source/embedded.hpp"
#include "host/runtime/lua/source/integer_literals.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/syntax_help.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

/// Like luaL_loadbufferx. A user's file can have the name of a built-in script, so the text decides whether the
/// built-in bytecode is used.
int load_script(lua_State* state, std::string_view text, const char* chunk_name, const char* mode) {
  if (const std::string_view name = chunk_name; name.starts_with("@scripts/")) {
    const auto built_in = embedded_file(name.substr(1));
    if (built_in.text == text) return load_embedded(state, built_in, chunk_name);
  }
  return load_with_exact_literals(state, text, chunk_name, mode);
}

/// Replaces the syntax error on top of the stack by one with a hint and without secrets.
void explain_syntax(lua_State* state, std::string_view source) {
  if (lua_type(state, -1) != LUA_TSTRING) return;
  const auto message = explained_syntax(lua_tostring(state, -1), source);
  lua_pop(state, 1);
  lua_pushlstring(state, message.data(), message.size());
}

// load(text, chunk_name) -> function, or nil and the syntax error
int load(lua_State* state) {
  const auto text = view_at(state, 1);
  const char* chunk_name = luaL_checkstring(state, 2);
  const char* mode = Vm::of(state).options().unsafe_lua ? "bt" : "t";
  if (load_script(state, text, chunk_name, mode) == 0) return 1;
  explain_syntax(state, text);
  lua_pushnil(state);
  lua_insert(state, -2);
  return 2;
}

// new_environment(chunk_name) -> table
int new_environment(lua_State* state) {
  push_environment(state, Vm::of(state).options().unsafe_lua);
  return 1;
}

std::vector<std::string> search_folders(const Vm& vm) {
  std::vector<std::string> folders;
  if (!vm.script_folder().empty()) folders.push_back(vm.script_folder());
  folders.insert(folders.end(), vm.options().script_path.begin(), vm.options().script_path.end());
  return folders;
}

std::string stdlib_path(std::string name) {
  std::replace(name.begin(), name.end(), '.', '/');
  return "stdlib/" + name + ".lua";
}

int push_script(lua_State* state, const ScriptSource& source) {
  Vm::of(state).note_loaded(source);
  lua_pushliteral(state, "script");
  lua_pushlstring(state, source.text.data(), source.text.size());
  lua_pushlstring(state, source.chunk_name.data(), source.chunk_name.size());
  return 3;
}

/// Pushes a module of opshost: its C++ functions and those that the stdlib file of that name adds.
int push_own_module(lua_State* state, const std::string& name) {
  const auto file = embedded_file(stdlib_path(name));
  lua_pushliteral(state, "binding");
  if (file.text.empty()) {
    push_module(state, *ModuleList::of(state).find(name));
    return 2;
  }
  const std::string chunk_name = std::string(kInternalChunk) + " " + name;
  if (load_embedded(state, file, chunk_name.c_str()) != 0) lua_error(state);
  push_natives(state);
  lua_call(state, 1, 1);
  if (lua_isnil(state, -1)) {
    lua_pop(state, 1);
    push_module(state, *ModuleList::of(state).find(name));
  }
  return 2;
}

int push_module_by_name(lua_State* state, const std::string& name) {
  auto& vm = Vm::of(state);
  if (ModuleList::of(state).find(name) != nullptr || !embedded_text(stdlib_path(name)).empty()) {
    return push_own_module(state, name);
  }
  if (const auto source = find_script(name, search_folders(vm))) {
    const int count = push_script(state, *source);
    const auto built_in = source->built_in ? source : find_script(name, {});
    lua_pushstring(state, source->built_in ? "built in" : built_in ? "override" : "own");
    return count + 1;
  }
  if (const auto* removed = find_removed_name(name)) {
    throw Error("script.no_module", "scripts have no " + name + "; use " + std::string(removed->instead));
  }
  throw Error("script.no_module", "there is no module \"" + printable(name) + "\"" +
                                      did_you_mean(name, vm.module_names()) +
                                      "; `opshost help` lists the bindings, `opshost scripts` the script libraries");
}

// find_module(name) -> "binding", module | "script", text, chunk name, origin ("built in", "override" or "own")
int find_module(lua_State* state) {
  return native_body(state, [state] { return push_module_by_name(state, std::string(view_at(state, 1))); });
}

// find_built_in(name) -> "script", text, chunk name: the built-in script that an override replaces
int find_built_in(lua_State* state) {
  return native_body(state,
                     [state] { return push_script(state, find_script(std::string(view_at(state, 1)), {}).value()); });
}

// read_script(path) -> text, or nil and an error object
int read_script(lua_State* state) {
  try {
    const auto source = read_script_file(std::string(view_at(state, 1)));
    Vm::of(state).note_loaded(source);
    lua_pushlstring(state, source.text.data(), source.text.size());
    return 1;
  } catch (const Error& error) {
    lua_pushnil(state);
    push_error(state, error);
    locate_error(state);
    return 2;
  }
}

// c_stack_is_short() -> boolean
int c_stack_is_short_native(lua_State* state) {
  lua_pushboolean(state, c_stack_is_short() ? 1 : 0);
  return 1;
}

// internal(name) -> the result of the embedded file internal/NAME.lua, which is called once with the natives
int internal(lua_State* state) {
  const char* name = luaL_checkstring(state, 1);
  lua_pushfstring(state, "opshost/%s", name);
  lua_rawget(state, lua_upvalueindex(1));
  if (!lua_isnil(state, -1)) return 1;
  const auto file = embedded_file(std::string("internal/") + name + ".lua");
  lua_pushfstring(state, "%s %s", kInternalChunk, name);
  if (load_embedded(state, file, lua_tostring(state, -1)) != 0) return lua_error(state);
  push_natives(state);
  lua_call(state, 1, 1);
  lua_pushfstring(state, "opshost/%s", name);
  lua_pushvalue(state, -2);
  lua_rawset(state, lua_upvalueindex(1));
  return 1;
}

}  // namespace

void add_loader_natives(lua_State* state) {
  set_native(state, "load", load);
  set_native(state, "new_environment", new_environment);
  set_native(state, "find_module", find_module);
  set_native(state, "find_built_in", find_built_in);
  set_native(state, "read_script", read_script);
  lua_pushboolean(state, Vm::of(state).options().unsafe_lua ? 1 : 0);
  lua_setfield(state, -2, "unsafe_lua");
  set_native(state, "c_stack_is_short", c_stack_is_short_native);
  lua_createtable(state, 0, 4);
  lua_pushcclosure(state, internal, 1);
  lua_setfield(state, -2, "internal");
}

bool load_chunk(lua_State* state, const std::string& text, const std::string& chunk_name) {
  if (load_script(state, text, chunk_name.c_str(), "t") != 0) {
    explain_syntax(state, text);
    return false;
  }
  Vm::of(state).push_chunk_environment();
  lua_setfenv(state, -2);
  return true;
}

}  // namespace opshost::lua
