#include "host/runtime/declare/result_fields.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/error_object.hpp"

namespace opshost::lua {

namespace {

struct Elsewhere {
  std::string_view name;
  std::string_view here;
};

/// Names of fields in Python's subprocess, Ansible, Go and shells.
constexpr std::array kElsewhere{
    Elsewhere{"code", "exit_code"}, Elsewhere{"exit", "exit_code"},       Elsewhere{"exit_status", "exit_code"},
    Elsewhere{"rc", "exit_code"},   Elsewhere{"returncode", "exit_code"}, Elsewhere{"status", "exit_code"},
    Elsewhere{"out", "stdout"},     Elsewhere{"output", "stdout"},        Elsewhere{"err", "stderr"},
};

bool has_field(const Type& record, std::string_view name) {
  return std::any_of(record.fields.begin(), record.fields.end(),
                     [&](const Field& field) { return field.name == name; });
}

// Called for fields that are missing in the table. Upvalues: the record's Type, the reported names.
int missing_field(lua_State* state) {
  lua_settop(state, 2);
  lua_pushnil(state);
  if (lua_type(state, 2) != LUA_TSTRING) return 1;
  const auto& record = *static_cast<const Type*>(lua_touserdata(state, lua_upvalueindex(1)));
  std::size_t length = 0;
  const char* bytes = lua_tolstring(state, 2, &length);
  const std::string_view name(bytes, length);
  if (has_field(record, name)) return 1;
  lua_pushvalue(state, 2);
  lua_rawget(state, lua_upvalueindex(2));
  const bool is_told = lua_toboolean(state, -1) != 0;
  lua_pop(state, 1);
  if (is_told) return 1;
  lua_pushvalue(state, 2);
  lua_pushboolean(state, 1);
  lua_rawset(state, lua_upvalueindex(2));
  // No warning without a similar name: the script may test values of several types.
  if (const auto meant = meant_field(record, name)) {
    const auto at = script_position(state);
    log(Level::warn, (at.empty() ? "" : at + ": ") + "a " + record.name + " has no field \"" + std::string(name) +
                         "\", so it is nil; did you mean \"" + *meant + "\"?");
  }
  return 1;
}

}  // namespace

std::optional<std::string> meant_field(const Type& record, std::string_view name) {
  std::vector<std::string> names;
  for (const auto& field : record.fields) {
    if (field.replaced_by.empty()) names.push_back(field.name);
  }
  if (auto nearest = nearest_name(name, names)) return nearest;
  const auto known =
      std::find_if(kElsewhere.begin(), kElsewhere.end(), [&](const Elsewhere& one) { return one.name == name; });
  if (known == kElsewhere.end() || !has_field(record, known->here)) return std::nullopt;
  return std::string(known->here);
}

void watch_fields(lua_State* state, const Type& record) {
  // The Type's address is the registry key of the metatable.
  void* const key = const_cast<Type*>(&record);  // Lua's key is a void*, and nobody writes through it
  lua_pushlightuserdata(state, key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  if (lua_isnil(state, -1)) {
    lua_pop(state, 1);
    lua_createtable(state, 0, 2);
    note_record(state, record);
    lua_pushlightuserdata(state, key);
    lua_createtable(state, 0, 0);
    lua_pushcclosure(state, missing_field, 2);
    lua_setfield(state, -2, "__index");
    lua_pushlightuserdata(state, key);
    lua_pushvalue(state, -2);
    lua_rawset(state, LUA_REGISTRYINDEX);
  }
  lua_setmetatable(state, -2);
}

}  // namespace opshost::lua
