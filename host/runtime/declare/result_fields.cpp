#include "host/runtime/declare/result_fields.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/journal/step_kind.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/cut_stdout.hpp"
#include "host/runtime/lua/error_object.hpp"

namespace opshost::lua {

namespace {

struct Elsewhere {
  std::string_view name;
  std::string_view here;
};

/// Names of fields in Python's subprocess, Ansible, Go and shells, and former names.
constexpr std::array kElsewhere{
    Elsewhere{"code", "exit_code"}, Elsewhere{"exit", "exit_code"},          Elsewhere{"exit_status", "exit_code"},
    Elsewhere{"rc", "exit_code"},   Elsewhere{"returncode", "exit_code"},    Elsewhere{"status", "exit_code"},
    Elsewhere{"out", "stdout"},     Elsewhere{"output", "stdout"},           Elsewhere{"err", "stderr"},
    Elsewhere{"mtime", "modified"}, Elsewhere{"left_behind", "output_open"},
};

bool has_field(const Type& record, std::string_view name) {
  return std::any_of(record.fields.begin(), record.fields.end(),
                     [&](const Field& field) { return field.name == name; });
}

/// opshost's own Lua tests the fields of values of any type.
bool is_read_by_script(lua_State* state) {
  lua_Debug frame{};
  return lua_getstack(state, 1, &frame) != 0 && lua_getinfo(state, "S", &frame) != 0 &&
         !is_internal_chunk(frame.source);
}

bool is_in_undo_or_cleanup(lua_State* state) {
  auto& scheduler = *context_of(state).scheduler;
  const auto* scope = scheduler.current_scope();
  if (scope != nullptr && scope->step && (scope->step->only_repeatable || journal::is_undo(scope->step->path)))
    return true;
  return scheduler.current() != nullptr && scheduler.current()->shielded > 0;
}

/// False: the field reads as nil.
bool push_misspelt_field(lua_State* state, const Type& record, std::string_view name) {
  if (!is_read_by_script(state)) return false;
  const auto text = "a " + record.name + " has no field \"" + std::string(name) + "\"; did you mean \"" +
                    meant_field(record, name).value_or("") + "\"?";
  // An undo or a clean-up must reach its end.
  if (is_in_undo_or_cleanup(state)) {
    log(Level::warn, script_position(state) + ": " + text + " It reads as nil.");
    return false;
  }
  push_error(state, Error("usage.unknown_name", text));
  locate_error(state);
  return true;
}

// Called for fields that are missing in the table. Upvalues: the record's Type, the names that are known to read as
// nil.
int missing_field(lua_State* state) {
  if (lua_type(state, 2) != LUA_TSTRING) return 0;
  lua_pushvalue(state, 2);
  lua_rawget(state, lua_upvalueindex(2));
  if (lua_toboolean(state, -1) != 0) return 0;
  const auto& record = *static_cast<const Type*>(lua_touserdata(state, lua_upvalueindex(1)));
  std::size_t length = 0;
  const char* bytes = lua_tolstring(state, 2, &length);
  const std::string_view name(bytes, length);
  // The script may test values of several types, so a name that is not similar to a field is no mistake.
  if (has_field(record, name) || !meant_field(record, name)) {
    lua_pushvalue(state, 2);
    lua_pushboolean(state, 1);
    lua_rawset(state, lua_upvalueindex(2));
    return 0;
  }
  return push_misspelt_field(state, record, name) ? lua_error(state) : 0;
}

}  // namespace

std::optional<std::string> meant_field(const Type& record, std::string_view name) {
  std::vector<std::string> names;
  names.reserve(record.fields.size());
  for (const auto& field : record.fields) names.push_back(field.name);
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
  guard_cut_stdout(state);
}

}  // namespace opshost::lua
