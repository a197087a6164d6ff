#include "host/runtime/declare/result_fields.hpp"

#include <algorithm>
#include <ranges>
#include <vector>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/declare/shapes.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/step_kind.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/cut_stdout.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"

namespace opshost::lua {

namespace {

constexpr std::size_t kMostListedNames = 24;
/// A record may contain itself. No declared result is nested deeper without that.
constexpr int kDeepestRecord = 8;

std::string_view bytes_at(lua_State* state, int index) {
  std::size_t length = 0;
  const char* bytes = lua_tolstring(state, index, &length);
  return {bytes, length};
}

/// Each read of a NULL column comes here, so it allocates nothing.
bool is_in_shape(std::string_view shape, std::string_view name) {
  for (auto start = shape.find('\0') + 1; start < shape.size();) {
    const auto end = std::min(shape.find('\0', start), shape.size());
    if (shape.substr(start, end - start) == name) return true;
    start = end + 1;
  }
  return false;
}

std::string hint_for(std::string_view name, const std::vector<std::string>& names) {
  if (auto similar = did_you_mean(name, names); !similar.empty()) return similar;
  std::string hint = "; it has ";
  for (const auto& [position, known] : names | std::views::take(kMostListedNames) | std::views::enumerate)
    hint += (position == 0 ? "" : ", ") + known;
  return names.size() > kMostListedNames ? hint + ", and " + std::to_string(names.size() - kMostListedNames) + " more"
                                         : hint;
}

std::string unknown_name_text(std::string_view shape, std::string_view name) {
  shape.remove_suffix(1);
  auto names = shape | std::views::split('\0') | std::ranges::to<std::vector<std::string>>();
  const std::string record = names.empty() ? std::string() : names.front();
  if (!names.empty()) names.erase(names.begin());
  const char* article = record.find_first_of("AEIO") == 0 ? "an " : "a ";
  return (record.empty() ? "the row has no column " : article + record + " has no field ") +
         describe(Value(std::string(name))) + hint_for(name, names);
}

/// True if the frame is an `__index` function that was asked for the same name, which is at index 2.
bool passes_read_on(lua_State* state, const lua_Debug& frame) {
  if (frame.name == nullptr || std::string_view(frame.name) != "__index") return false;
  if (lua_getlocal(state, &frame, 2) == nullptr) return false;
  const bool is_same = lua_rawequal(state, 2, -1) != 0;
  lua_pop(state, 1);
  return is_same;
}

/// opshost's own Lua tests the fields of values of any type, so it gets nil.
bool is_read_by_script(lua_State* state) {
  lua_Debug frame{};
  for (int level = 1; lua_getstack(state, level, &frame) != 0 && lua_getinfo(state, "Sn", &frame) != 0; ++level) {
    if (std::string_view(frame.what) == "C") continue;
    if (!is_internal_chunk(frame.source)) return true;
    if (!passes_read_on(state, frame)) return false;
  }
  return false;
}

/// True in an undo or a clean-up, and in the replay that finds them (stdlib/internal/procedure/main.lua).
bool is_reverting(lua_State* state) {
  push_natives(state);
  lua_getfield(state, -1, "replays_to_revert");
  const bool is_replay = lua_toboolean(state, -1) != 0;
  lua_pop(state, 2);
  auto& scheduler = *context_of(state).scheduler;
  const auto* scope = scheduler.current_scope();
  if (scope != nullptr && scope->step && (scope->step->only_repeatable || journal::is_undo(scope->step->path)))
    return true;
  return is_replay || (scheduler.current() != nullptr && scheduler.current()->shielded > 0);
}

/// False: nothing is pushed, and the name reads as nil.
bool push_unknown_name(lua_State* state, std::string_view shape, std::string_view name) {
  const auto text = unknown_name_text(shape, name);
  if (!has_strict_fields(state) && is_reverting(state)) {
    log(Level::warn, script_position(state) + ": " + text + (text.ends_with('?') ? "" : ".") +
                         " It reads as nil, because an older opshost began this run.");
    return false;
  }
  push_error(state, Error("usage.unknown_name", text));
  locate_error(state);
  return true;
}

// __index(table, name). Upvalue 1: the shape
int read_missing_name(lua_State* state) {
  if (lua_type(state, 2) != LUA_TSTRING) return 0;
  const auto shape = bytes_at(state, lua_upvalueindex(1));
  const auto name = bytes_at(state, 2);
  if (is_in_shape(shape, name) || !is_read_by_script(state)) return 0;
  return push_unknown_name(state, shape, name) ? lua_error(state) : 0;
}

void push_shape_of(lua_State* state, const Type& record) {
  luaL_Buffer shape;
  luaL_buffinit(state, &shape);
  luaL_addlstring(&shape, record.name.c_str(), record.name.size() + 1);
  for (const auto& field : record.fields) luaL_addlstring(&shape, field.name.c_str(), field.name.size() + 1);
  luaL_pushresult(&shape);
}

void watch_within(lua_State* state, int index, const Type& type, int records) {
  if (type.kind == Kind::optional) return watch_within(state, index, *type.element, records);
  if (lua_type(state, index) != LUA_TTABLE || !has_records(type)) return;
  luaL_checkstack(state, 8, "result nested too deeply");
  if (type.kind != Kind::record) {
    for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1))
      watch_within(state, lua_gettop(state), *type.element, records);
    return;
  }
  if (lua_getmetatable(state, index) == 0) {
    lua_pushvalue(state, index);
    watch_fields(state, type);
  }
  lua_pop(state, 1);
  for (const auto& field : type.fields) {
    if (records == 1 || !has_records(*field.type)) continue;
    lua_pushlstring(state, field.name.data(), field.name.size());
    lua_rawget(state, index);
    watch_within(state, lua_gettop(state), *field.type, records - 1);
    lua_pop(state, 1);
  }
}

}  // namespace

std::optional<std::string> meant_field(const Type& record, std::string_view name) {
  return nearest_name(name, record.fields | std::views::transform(&Field::name) | std::ranges::to<std::vector>());
}

void push_shape_metatable(lua_State* state) {
  lua_createtable(state, 0, 3);
  lua_pushvalue(state, -2);
  lua_setfield(state, -2, "__shape");
  lua_insert(state, -2);
  lua_pushcclosure(state, read_missing_name, 1);
  lua_setfield(state, -2, "__index");
}

void watch_fields(lua_State* state, const Type& record) {
  // The Type's address is the registry key of the metatable.
  void* const key = const_cast<Type*>(&record);  // Lua's key is a void*, and nobody writes through it
  lua_pushlightuserdata(state, key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  if (lua_isnil(state, -1)) {
    lua_pop(state, 1);
    push_shape_of(state, record);
    push_shape_metatable(state);
    note_record(state, record);
    lua_pushlightuserdata(state, key);
    lua_pushvalue(state, -2);
    lua_rawset(state, LUA_REGISTRYINDEX);
  }
  lua_setmetatable(state, -2);
  guard_cut_stdout(state);
}

bool has_records(const Type& type) {
  if (type.kind == Kind::record) return true;
  const bool is_container = type.kind == Kind::optional || type.kind == Kind::list || type.kind == Kind::map;
  return is_container && has_records(*type.element);
}

void watch_records(lua_State* state, int index, const Type& type) {
  watch_within(state, index, type, has_strict_fields(state) ? kDeepestRecord : 1);
}

bool has_strict_fields(lua_State* state) {
  auto* run = context_of(state).run;
  const auto* start = run == nullptr ? nullptr : run->history().start();
  return start == nullptr || start->field("api") == nullptr || start->flag("strict_fields");
}

}  // namespace opshost::lua
