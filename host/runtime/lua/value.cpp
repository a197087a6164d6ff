#include "host/runtime/lua/value.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <vector>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/lua/handle_box.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/lua/unknown.hpp"

namespace opshost::lua {

namespace {

/// The largest integer that a Lua number holds without doubt: 2^53 may also be a rounded 2^53 + 1.
constexpr std::int64_t kExactNumber = (std::int64_t{1} << 53) - 1;

constexpr int kDeepest = 64;
constexpr std::size_t kMostValues = 1'000'000;

/// The state of one conversion to data.
struct Reading {
  std::vector<const void*> inside;  ///< the enclosing tables, outermost first
  std::size_t left = kMostValues;
  bool cut = false;
  bool knows_returned_lists = true;
};

Value table_to_value(lua_State* state, int index, Reading& reading);

Value cut(Reading& reading, const char* why) {
  reading.cut = true;
  return Opaque{why};
}

Value to_value(lua_State* state, int index, Reading& reading) {
  switch (lua_type(state, index)) {
    case LUA_TNIL:
    case LUA_TNONE:
      return {};
    case LUA_TBOOLEAN:
      return lua_toboolean(state, index) != 0;
    case LUA_TNUMBER: {
      const double number = lua_tonumber(state, index);
      const bool integral = std::floor(number) == number && is_exact(number);
      return integral ? Value(static_cast<std::int64_t>(number)) : Value(number);
    }
    case LUA_TSTRING: {
      std::size_t length = 0;
      const char* text = lua_tolstring(state, index, &length);
      return std::string(text, length);
    }
    case LUA_TTABLE:
      return table_to_value(state, index, reading);
    case LUA_TUSERDATA:
      if (is_null(state, index)) return {};
      if (const auto* box = to_any_handle(state, index)) {
        return Opaque{handle_text(*box),
                      box->handle_class->is_secret ? std::static_pointer_cast<const Secret>(box->object) : nullptr};
      }
      if (luaL_getmetafield(state, index, "__metatable") != 0) {  // the type of an object that stdlib made
        const char* type = lua_tostring(state, -1);
        const std::string name = type == nullptr ? "userdata" : type;
        lua_pop(state, 1);
        return Opaque{"<" + name + ">"};
      }
      break;
    case kLuaCdata: {
      std::string label;
      if (is_unknown(state, index, &label)) return Opaque{"<" + label + ">"};
      bool is_unsigned = false;
      std::uint64_t bits = 0;
      if (to_int64(state, index, is_unsigned, bits)) {
        return is_unsigned ? Value(bits) : Value(static_cast<std::int64_t>(bits));
      }
      break;
    }
    default:
      break;
  }
  return Opaque{std::string("<") + lua_typename(state, lua_type(state, index)) + ">"};
}

Value list_to_value(lua_State* state, int index, std::size_t count, Reading& reading) {
  ValueList list;
  list.reserve(count);
  for (std::size_t i = 1; i <= count; ++i) {
    lua_rawgeti(state, index, static_cast<int>(i));
    list.push_back(to_value(state, lua_gettop(state), reading));
    lua_pop(state, 1);
  }
  return list;
}

std::size_t key_count(lua_State* state, int index) {
  std::size_t count = 0;
  for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1)) ++count;
  return count;
}

Value map_to_value(lua_State* state, int index, Reading& reading) {
  ValueMap map;
  for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1)) {
    const int top = lua_gettop(state);
    map.emplace_back(key_text(state, top - 1), to_value(state, top, reading));
  }
  // Sort the keys, because Lua's order depends on hashes.
  std::sort(map.begin(), map.end(), [](const auto& one, const auto& other) { return one.first < other.first; });
  return map;
}

Value table_to_value(lua_State* state, int index, Reading& reading) {
  auto& inside = reading.inside;
  const void* table = lua_topointer(state, index);
  if (std::ranges::contains(inside, table)) return cut(reading, "<contains itself>");
  if (inside.size() >= kDeepest || lua_checkstack(state, 8) == 0) return cut(reading, "<nested too deeply>");
  lay_open(state, index);
  const auto count = lua_objlen(state, index);
  const auto keys = key_count(state, index);
  // Count shared tables at every occurrence: 64 tables, each containing the next one twice, would give 2^64 values.
  if (keys > reading.left) return cut(reading, "<too many values>");
  reading.left -= keys;
  inside.push_back(table);
  const bool is_list = keys == count && (count > 0 || is_marked_list(state, index) ||
                                         (reading.knows_returned_lists && is_returned_list(state, index)));
  auto value = is_list ? list_to_value(state, index, count, reading) : map_to_value(state, index, reading);
  inside.pop_back();
  return value;
}

}  // namespace

bool is_exact(double number) { return std::abs(number) <= static_cast<double>(kExactNumber); }

std::string number_text(double number) {
  const bool integral = std::floor(number) == number && std::abs(number) < 0x1p63;
  return integral ? std::to_string(static_cast<std::int64_t>(number)) : describe(Value(number));
}

std::string key_text(lua_State* state, int index) {
  if (lua_type(state, index) == LUA_TSTRING) {
    std::size_t length = 0;
    const char* text = lua_tolstring(state, index, &length);
    return {text, length};
  }
  const bool is_table = lua_type(state, index) == LUA_TTABLE;
  return is_table ? "<table>" : describe(value_from_lua(state, index));
}

std::string describe_value(lua_State* state, int index) {
  switch (lua_type(state, index)) {
    case LUA_TNONE:
      return "no value";
    case LUA_TBOOLEAN:
      return lua_toboolean(state, index) != 0 ? "boolean true" : "boolean false";
    case LUA_TNUMBER:
      return "number " + number_text(lua_tonumber(state, index));
    case LUA_TSTRING:
      return "string " + describe(value_from_lua(state, index), 40);
    case LUA_TUSERDATA:
      if (const auto* box = to_any_handle(state, index))
        return box->handle_class->is_secret ? "Secret" : box->handle_class->type.name;
      return "userdata";
    case kLuaCdata: {
      std::string label;
      if (is_unknown(state, index, &label)) return "<" + label + ">";
      const auto digits = int64_text(state, index);
      return digits.empty() ? "cdata" : "number " + digits;
    }
    default:
      return lua_typename(state, lua_type(state, index));
  }
}

Value value_from_lua(lua_State* state, int index) {
  if (index < 0 && index > LUA_REGISTRYINDEX) index = lua_gettop(state) + index + 1;
  Reading reading;
  return to_value(state, index, reading);
}

Value argument_from_lua(lua_State* state, int index) {
  Reading reading;
  reading.knows_returned_lists = false;
  return to_value(state, index, reading);
}

bool whole_value_from_lua(lua_State* state, int index, Value& out) {
  Reading reading;
  out = to_value(state, index, reading);
  return !reading.cut;
}

void push_value(lua_State* state, const Value& value) {
  luaL_checkstack(state, 6, "value nested too deeply");
  struct Push {
    lua_State* state;
    void operator()(std::monostate) const { lua_pushnil(state); }
    void operator()(bool boolean) const { lua_pushboolean(state, boolean ? 1 : 0); }
    void operator()(std::int64_t integer) const { push_integer(state, integer); }
    void operator()(std::uint64_t integer) const { push_unsigned(state, integer); }
    void operator()(double number) const { lua_pushnumber(state, number); }
    void operator()(const std::string& text) const { lua_pushlstring(state, text.data(), text.size()); }
    void operator()(const ValueList& list) const {
      lua_createtable(state, static_cast<int>(list.size()), 0);
      push_list_metatable(state);
      lua_setmetatable(state, -2);
      int i = 0;
      for (const auto& element : list) {
        push_inside(element);
        lua_rawseti(state, -2, ++i);
      }
    }
    void operator()(const ValueMap& map) const {
      lua_createtable(state, 0, static_cast<int>(map.size()));
      for (const auto& [name, element] : map) {
        lua_pushlstring(state, name.data(), name.size());
        push_inside(element);
        lua_rawset(state, -3);
      }
    }
    void operator()(const Opaque& opaque) const { lua_pushlstring(state, opaque.shown.data(), opaque.shown.size()); }
    // A nil would remove the field or leave a hole in the list.
    void push_inside(const Value& element) const { element.is_null() ? push_null(state) : push_value(state, element); }
  };
  std::visit(Push{state}, value.data());
}

void push_integer(lua_State* state, std::int64_t value) { push_int64(state, false, static_cast<std::uint64_t>(value)); }

void push_unsigned(lua_State* state, std::uint64_t value) { push_int64(state, true, value); }

}  // namespace opshost::lua
