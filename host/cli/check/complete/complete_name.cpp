#include "host/cli/check/complete/complete_name.hpp"

#include <algorithm>
#include <set>

#include "host/runtime/declare/returned.hpp"
#include "host/runtime/lua/handle_box.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

namespace {

/// Maximum length of a chain of __index tables.
constexpr int kMostBehind = 8;

bool is_of_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}
bool is_of_path(char c) { return is_of_name(c) || c == '.' || c == ':'; }

template <class Belongs>
std::string_view end_of(std::string_view text, Belongs belongs) {
  const auto begin = std::find_if_not(text.rbegin(), text.rend(), belongs).base();
  return text.substr(static_cast<std::size_t>(begin - text.begin()));
}

/// True if the text ends inside the module name of: require "name
bool is_in_require(std::string_view before_name) {
  if (!before_name.ends_with('"') && !before_name.ends_with('\'')) return false;
  before_name.remove_suffix(1);
  while (before_name.ends_with(' ') || before_name.ends_with('(')) before_name.remove_suffix(1);
  return before_name.ends_with("require");
}

/// Replaces the value on top by its __index table. False: none.
bool go_behind(lua_State* state) {
  if (lua_getmetatable(state, -1) == 0) return false;
  lua_pushliteral(state, "__index");
  lua_rawget(state, -2);
  lua_replace(state, -3);
  lua_pop(state, 1);
  return lua_istable(state, -1);
}

/// Replaces the value on top by its field, also from __index tables; nil: no such field.
void go_to_field(lua_State* state, std::string_view name) {
  for (int depth = 0; depth < kMostBehind; ++depth) {
    if (lua_istable(state, -1)) {
      lua_pushlstring(state, name.data(), name.size());
      lua_rawget(state, -2);
      if (!lua_isnil(state, -1)) return lua_replace(state, -2);
      lua_pop(state, 1);
    }
    if (!go_behind(state)) break;
  }
  lua_pushnil(state);
  lua_replace(state, -2);
}

/// Adds the names in the value on top that begin with `beginning`.
void add_names(lua_State* state, std::string_view beginning, std::set<std::string>& names) {
  for (int depth = 0; depth < kMostBehind; ++depth) {
    if (lua_istable(state, -1)) {
      for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
        if (lua_type(state, -2) != LUA_TSTRING) continue;
        std::size_t length = 0;
        const char* text = lua_tolstring(state, -2, &length);
        const std::string_view name(text, length);
        if (name.starts_with(beginning) && end_of(name, is_of_name) == name) names.emplace(name);
      }
    }
    if (!go_behind(state)) break;
  }
}

}  // namespace

void push_at(lua_State* state, std::string_view path) {
  Vm::of(state).push_chunk_environment();
  for (bool is_global = true; !path.empty(); is_global = false) {
    const auto end = std::min(path.find_first_of(".:"), path.size());
    const auto name = path.substr(0, end);
    go_to_field(state, name);
    // The prompt's environment reaches the globals by a function, which must not run here.
    if (is_global && lua_isnil(state, -1)) {
      lua_pushvalue(state, LUA_GLOBALSINDEX);
      lua_replace(state, -2);
      go_to_field(state, name);
    }
    path.remove_prefix(std::min(end + 1, path.size()));
  }
}

namespace {

/// Of a name that nothing is declared by, a module may go on.
void add_modules(const Vm& vm, std::string_view beginning, std::set<std::string>& names) {
  for (auto& name : vm.module_names()) {
    if (name.starts_with(beginning) && end_of(name, is_of_name) == name) names.insert(std::move(name));
  }
}

std::set<std::string> names_behind(Vm& vm, std::string_view path, std::string_view beginning) {
  std::set<std::string> names;
  int count = 0;
  const bool looked = protect(
      vm.state(),
      [&](lua_State* state) {
        push_at(state, path);
        add_names(state, beginning, names);
        if (path.empty()) {
          lua_pushvalue(state, LUA_GLOBALSINDEX);
          add_names(state, beginning, names);
        }
        lua_settop(state, 0);
        return 0;
      },
      count);
  if (!looked) lua_pop(vm.state(), 1);  // out of memory: complete nothing
  return names;
}

/// The type of the value on top, if it is a handle.
const Type* handle_type(lua_State* state) {
  if (const auto* box = to_any_handle(state, -1)) return &box->handle_class->type;
  if (lua_type(state, -1) != LUA_TUSERDATA || lua_getmetatable(state, -1) == 0) return nullptr;
  lua_pushliteral(state, "__handle");  // of handles that are written in Lua (stdlib/internal/declare.lua)
  lua_rawget(state, -2);
  const auto* type = static_cast<const Type*>(lua_touserdata(state, -1));
  lua_pop(state, 2);
  return type;
}

Completion completion(std::string_view beginning, const std::set<std::string>& names) {
  return {.typed = beginning.size(), .names = {names.begin(), names.end()}};
}

}  // namespace

Completion complete_name(Vm& vm, std::string_view text) {
  auto path = end_of(text, is_of_path);
  // "a"..name: two dots are a concatenation, not a field.
  if (const auto joins = path.rfind(".."); joins != std::string_view::npos) path.remove_prefix(joins + 2);
  const auto before = text.substr(0, text.size() - path.size());
  if (is_in_require(before)) {
    auto found = complete_module(vm, path);
    // A whole name ends the text, too.
    if (found.names.size() == 1) found.names.front() += before.back();
    return found;
  }
  const auto beginning = end_of(path, is_of_name);
  auto names = names_behind(vm, path.substr(0, path.size() - beginning.size()), beginning);
  const bool is_text = before.ends_with('"') || before.ends_with('\'');
  if (path == beginning && !beginning.empty() && !is_text) add_modules(vm, beginning, names);
  return completion(beginning, names);
}

std::string documented_name(Vm& vm, std::string_view path) {
  std::string name;
  if (path.empty()) return name;
  int count = 0;
  const bool looked = protect(
      vm.state(),
      [&](lua_State* state) {
        push_at(state, path);
        if (lua_getmetatable(state, -1) != 0) {
          lua_pushliteral(state, "__metatable");
          lua_rawget(state, -2);
          if (lua_type(state, -1) == LUA_TSTRING) name = lua_tostring(state, -1);
        }
        lua_settop(state, 0);
        return 0;
      },
      count);
  if (!looked) lua_pop(vm.state(), 1);
  return name;
}

Meaning value_meaning(Vm& vm, const SourceNames& names, std::string_view path) {
  Meaning meaning;
  int count = 0;
  const bool looked = protect(
      vm.state(),
      [&](lua_State* state) {
        push_at(state, path);
        const Type* type = handle_type(state);
        if (type == nullptr) type = record_of(state, -1);
        meaning.value = type;
        lua_settop(state, 0);
        return 0;
      },
      count);
  if (!looked) lua_pop(vm.state(), 1);
  if (!meaning.is_known()) meaning.module = names.module(documented_name(vm, path));
  return meaning;
}

Completion complete_module(const Vm& vm, std::string_view text) {
  const auto beginning = end_of(text, is_of_path);
  std::set<std::string> names;
  for (auto& name : vm.module_names()) {
    if (name.starts_with(beginning)) names.insert(std::move(name));
  }
  return completion(beginning, names);
}

}  // namespace opshost::lua
