#include "host/runtime/lua/sandbox/sandbox.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"
#include "host/runtime/lua/sandbox/read_only.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

namespace {

char natives_key;
char globals_key;

void copy_field(lua_State* state, int from, int to, const char* name) {
  lua_getfield(state, from, name);
  lua_setfield(state, to, name);
}

/// Copies a library with the fields that scripts may use. The prelude adds its own later.
void copy_library(lua_State* state, int globals, const GlobalInfo& library) {
  const std::string name(library.name);
  lua_getglobal(state, name.c_str());
  lua_createtable(state, 0, static_cast<int>(library.fields.size()));
  const int copy = lua_gettop(state);
  for (const auto& field : library.fields) copy_field(state, copy - 1, copy, std::string(field).c_str());
  lua_setfield(state, globals, name.c_str());
  lua_pop(state, 1);
}

void copy_everything(lua_State* state, int globals) {
  for (lua_pushnil(state); lua_next(state, LUA_GLOBALSINDEX) != 0;) {
    lua_pushvalue(state, -2);
    lua_insert(state, -2);
    lua_rawset(state, globals);
  }
}

std::string name_at(lua_State* state, int index) {
  return lua_type(state, index) == LUA_TSTRING ? lua_tostring(state, index)
                                               : lua_typename(state, lua_type(state, index));
}

int raise(lua_State* state) {
  locate_error(state);
  return lua_error(state);
}

/// `remedy` ends the message, and replaces the declared advice unless it is empty.
/// `is_new_name`: it is not similar to one that scripts have.
Error undeclared_error(const std::string& text, const std::string& remedy, bool is_new_name = false) {
  Error error("script.undeclared", text + remedy);
  const ValueMap internal{{"hints", ValueMap{{"advice", ""}}}, {"is_new_name", is_new_name}};
  if (!remedy.empty()) error.set_detail(ValueMap{{"internal", internal}});
  return error;
}

/// `otherwise` is appended if there is no similar name.
void push_undeclared(lua_State* state, const std::string& text, const std::string& otherwise) {
  std::vector<std::string> names;
  lua_pushlightuserdata(state, &globals_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) names.push_back(name_at(state, -2));
  const auto near = did_you_mean(name_at(state, 2), names);
  push_error(state, undeclared_error(text, near.empty() ? otherwise : near, near.empty()));
}

/// At the prompt a module can be used without `require`, so that a name from completion works.
int require_for_prompt(lua_State* state) {
  lua_pushlightuserdata(state, &globals_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  lua_getfield(state, -1, "require");
  lua_pushvalue(state, 2);
  lua_call(state, 1, 1);
  lua_pushvalue(state, 2);
  lua_pushvalue(state, -2);
  lua_rawset(state, 1);
  return 1;
}

/// Raises the error for an undeclared name. The advice differs at the prompt, where a `local` ends with its line.
int read_undeclared(lua_State* state) {
  const bool at_prompt = Vm::of(state).has_one_environment();
  const std::string name = name_at(state, 2);
  if (const auto* removed = find_removed_name(name)) {
    push_error(state, undeclared_error("scripts have no " + std::string(removed->name),
                                       "; use " + std::string(removed->instead)));
    return raise(state);
  }
  const std::string undeclared = "variable \"" + name + "\" is not declared";
  const auto& bindings = Vm::of(state).bindings();
  if (std::ranges::contains(bindings, name)) {
    if (at_prompt) return require_for_prompt(state);
    push_error(state, undeclared_error(undeclared, "; write `local " + name + " = require \"" + name + "\"`"));
    return raise(state);
  }
  push_undeclared(state, undeclared,
                  at_prompt ? "; write `" + name + " = ...`: here a `local` ends with its line" : "");
  return raise(state);
}

int write_undeclared(lua_State* state) {
  push_error(state, undeclared_error("variable \"" + name_at(state, 2) + "\" is not declared",
                                     "; write `local " + name_at(state, 2) + "`"));
  return raise(state);
}

}  // namespace

void push_script_globals(lua_State* state, bool unsafe_lua) {
  lua_createtable(state, 0, 40);
  const int globals = lua_gettop(state);
  if (unsafe_lua) {
    copy_everything(state, globals);
  } else {
    for (const auto& known : global_names()) {
      if (known.name == "_G") continue;
      if (known.fields.empty()) {
        copy_field(state, LUA_GLOBALSINDEX, globals, std::string(known.name).c_str());
      } else {
        copy_library(state, globals, known);
      }
    }
    // String methods must use the scripts' own `string` library, which has no string.dump.
    lua_pushliteral(state, "");
    lua_getmetatable(state, -1);
    lua_getfield(state, globals, "string");
    lua_setfield(state, -2, "__index");
    lua_pop(state, 2);
  }
  lua_pushlightuserdata(state, &globals_key);
  lua_pushvalue(state, globals);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

void seal_script_globals(lua_State* state, int globals, bool unsafe_lua) {
  if (!unsafe_lua) {
    for (const auto& known : global_names()) {
      if (known.fields.empty() || known.name == "package") continue;
      const std::string library(known.name);
      lua_getfield(state, globals, library.c_str());
      push_read_only(state, library, Missing::is_nil);
      lua_setfield(state, globals, library.c_str());
    }
    lua_createtable(state, 0, 1);
    lua_pushcfunction(state, read_undeclared);
    lua_setfield(state, -2, "__index");
    lua_setmetatable(state, globals);
  }
  lua_pushvalue(state, globals);
  lua_replace(state, LUA_GLOBALSINDEX);
}

void push_environment(lua_State* state, bool lax) {
  lua_createtable(state, 0, 2);
  lua_pushvalue(state, -1);
  lua_setfield(state, -2, "_G");
  lua_createtable(state, 0, 2);
  push_natives(state);
  lua_getfield(state, -1, "script_globals");
  lua_replace(state, -2);
  lua_setfield(state, -2, "__index");
  if (!lax) {
    lua_pushcfunction(state, write_undeclared);
    lua_setfield(state, -2, "__newindex");
  }
  lua_setmetatable(state, -2);
}

void keep_natives(lua_State* state, int index) {
  lua_pushlightuserdata(state, &natives_key);
  lua_pushvalue(state, index);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

void push_natives(lua_State* state) {
  lua_pushlightuserdata(state, &natives_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
}

}  // namespace opshost::lua
