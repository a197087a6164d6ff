#include "host/runtime/lua/unknown.hpp"

#include <cstring>

#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/source/embedded.hpp"

namespace opshost::lua {

namespace {

char library_key;

}  // namespace

// Loads it on first use, with ffi, which only this file gets.
void push_cdata_library(lua_State* state) {
  lua_pushlightuserdata(state, &library_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  if (!lua_isnil(state, -1)) return;
  lua_pop(state, 1);
  if (load_embedded(state, embedded_file("internal/cdata.lua"), "=[opshost] cdata") != 0) lua_error(state);
  push_natives(state);
  lua_pushcfunction(state, luaopen_ffi);
  lua_pushliteral(state, "ffi");
  lua_call(state, 1, 1);
  push_int64_methods(state);
  lua_call(state, 3, 1);
  lua_pushlightuserdata(state, &library_key);
  lua_pushvalue(state, -2);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

bool ask_cdata_library(lua_State* state, const char* function, int index) {
  if (index < 0) index = lua_gettop(state) + index + 1;
  lua_pushvalue(state, index);
  const int value = lua_gettop(state);
  int count = 0;
  // protect() starts with an empty stack, so pass the value through the registry.
  const int reference = luaL_ref(state, LUA_REGISTRYINDEX);
  const bool fine = protect(
      state,
      [function, reference](lua_State* inner) {
        push_cdata_library(inner);
        lua_getfield(inner, -1, function);
        lua_rawgeti(inner, LUA_REGISTRYINDEX, reference);
        lua_call(inner, 1, 2);
        return 2;
      },
      count);
  luaL_unref(state, LUA_REGISTRYINDEX, reference);
  if (fine && count == 2) return true;
  lua_settop(state, value - 1);
  return false;
}

namespace {

void push_label(lua_State* state, const Type& type, const std::string& label) {
  push_cdata_library(state);
  lua_getfield(state, -1, "unknown");
  // Only passed to native.unknown_field, which does not write.
  lua_pushlightuserdata(state, const_cast<Type*>(&type));
  lua_pushlstring(state, label.data(), label.size());
  lua_call(state, 2, 1);
  lua_remove(state, -2);
}

/// True for cdata, and for a string of digits that may be between 2^53 and 2^64.
bool may_be_int64(lua_State* state, int index) {
  constexpr std::size_t kFewestDigits = 16;
  constexpr std::size_t kMostDigits = 20;
  const int type = lua_type(state, index);
  if (type != LUA_TSTRING) return type == kLuaCdata;
  std::size_t length = 0;
  const char* text = lua_tolstring(state, index, &length);
  return length >= kFewestDigits && length <= kMostDigits && std::strspn(text, "-0123456789") == length;
}

/// Upvalues: LuaJIT's function, and the name of the function in cdata.lua that converts its arguments. LuaJIT's
/// function runs in this frame, so its errors keep their name and position.
int call_with_exact_integers(lua_State* state) {
  const int count = lua_gettop(state);
  for (int i = 1; i <= count; ++i) {
    if (!may_be_int64(state, i)) continue;
    push_cdata_library(state);
    lua_getfield(state, -1, lua_tostring(state, lua_upvalueindex(2)));
    lua_insert(state, 1);
    lua_pop(state, 1);
    lua_call(state, count, LUA_MULTRET);
    break;
  }
  return lua_tocfunction(state, lua_upvalueindex(1))(state);
}

void wrap_for_integers(lua_State* state, const char* library, const char* name, const char* converter) {
  lua_getglobal(state, library);
  lua_getfield(state, -1, name);
  lua_pushstring(state, converter);
  lua_pushcclosure(state, call_with_exact_integers, 2);
  lua_setfield(state, -2, name);
  lua_pop(state, 1);
}

}  // namespace

void install_integer_formats(lua_State* state) {
  wrap_for_integers(state, "string", "format", "format_arguments");
  wrap_for_integers(state, "bit", "tohex", "tohex_arguments");
}

void push_unknown(lua_State* state, const Type& type, const std::string& label) {
  if (type.kind == Kind::nothing) return lua_pushnil(state);
  push_label(state, type, label);
}

const Type* unknown_type(lua_State* state, int index, std::string* label) {
  if (lua_type(state, index) != kLuaCdata || is_int64(state, index)) return nullptr;
  if (!ask_cdata_library(state, "unknown_label", index)) return nullptr;
  const bool unknown = lua_type(state, -2) == LUA_TSTRING;
  if (unknown && label != nullptr) *label = lua_tostring(state, -2);
  const auto* type = unknown ? static_cast<const Type*>(lua_touserdata(state, -1)) : nullptr;
  lua_pop(state, 2);
  return type;
}

bool can_be_unknown(const Type& type) { return type.kind != Kind::boolean && type.kind != Kind::optional; }

void push_plan_unknown(lua_State* state, const std::string& label) {
  push_stop(state, Error("plan.unknown", label + " is not known before the run"), 0);
}

bool is_unknown(lua_State* state, int index, std::string* label) {
  return unknown_type(state, index, label) != nullptr;
}

std::vector<std::string> unknown_labels(lua_State* state) {
  std::vector<std::string> labels;
  int count = 0;
  const bool fine = protect(
      state,
      [](lua_State* inner) {
        push_cdata_library(inner);
        lua_getfield(inner, -1, "labels");
        return 1;
      },
      count);
  if (!fine) {
    lua_pop(state, 1);
    return labels;
  }
  const int list = lua_gettop(state);
  for (int i = 1; i <= static_cast<int>(lua_objlen(state, list)); ++i) {
    lua_rawgeti(state, list, i);
    if (const char* label = lua_tostring(state, -1)) labels.emplace_back(label);
    lua_pop(state, 1);
  }
  lua_pop(state, 1);
  return labels;
}

}  // namespace opshost::lua
