#include <charconv>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/callable.hpp"
#include "host/runtime/declare/handle.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

/// Shortens the label: "stdout of change 1" instead of "stdout of result of change 1".
std::string field_label(std::string_view name, std::string_view owner) {
  for (const std::string_view prefix : {"result of ", "answer of "}) {
    if (owner.starts_with(prefix)) owner.remove_prefix(prefix.size());
  }
  return std::string(name) + " of " + std::string(owner);
}

int push_unknown_field(lua_State* state, const Type& type, const std::string& label, const std::string& name) {
  switch (type.kind) {
    case Kind::record: {
      for (const auto& field : type.fields) {
        if (field.name != name) continue;
        if (!can_be_unknown(*field.type)) throw PlanUnknown(field_label(name, label));
        push_unknown(state, *field.type, field_label(name, label));
        return 1;
      }
      std::vector<std::string> names;
      for (const auto& field : type.fields) names.push_back(field.name);
      throw Error("usage.unknown_name", type.name + " has no field \"" + name + "\"" + did_you_mean(name, names));
    }
    case Kind::handle:
      push_methods(state, *class_of(type));
      lua_getfield(state, -1, name.c_str());
      return 1;
    default:
      throw PlanUnknown(label);
  }
}

// unknown_field(type, label, key) -> the unknown for a field
int unknown_field(lua_State* state) {
  return native_body(state, [state] {
    const auto& type = *static_cast<const Type*>(lua_touserdata(state, 1));
    const std::string name = lua_type(state, 3) == LUA_TSTRING ? lua_tostring(state, 3) : describe_value(state, 3);
    return push_unknown_field(state, type, lua_tostring(state, 2), name);
  });
}

// stop_if_unknown(value): raises plan.unknown for an unknown, which cannot be iterated
int stop_if_unknown(lua_State* state) {
  return native_body(state, [state] {
    std::string label;
    if (is_unknown(state, 1, &label)) throw PlanUnknown(label);
    return 0;
  });
}

// is_unknown(value) -> boolean
int native_is_unknown(lua_State* state) {
  const bool unknown = is_unknown(state, 1);
  lua_pushboolean(state, unknown ? 1 : 0);
  return 1;
}

/// The result of Lua's `type` for values of this type; nullptr: depends on the value.
const char* lua_type_name(Kind kind) {
  switch (kind) {
    case Kind::integer:
    case Kind::number:
    case Kind::duration:
    case Kind::size:
      return "number";
    case Kind::string:
    case Kind::enumeration:
      return "string";
    case Kind::list:
    case Kind::map:
    case Kind::record:
      return "table";
    case Kind::handle:
    case Kind::secret:
      return "userdata";
    case Kind::callback:
    case Kind::function:
    case Kind::stream:
      return "function";
    case Kind::nothing:
    case Kind::boolean:
    case Kind::optional:
    case Kind::any:
    case Kind::one_of:
      break;
  }
  return nullptr;
}

// type_of_unknown(value) -> the result of `type` for the value in the run; nil: not an unknown
int type_of_unknown(lua_State* state) {
  return native_body(state, [state] {
    std::string label;
    const Type* type = unknown_type(state, 1, &label);
    const char* name = type == nullptr ? nullptr : lua_type_name(type->kind);
    if (type != nullptr && name == nullptr) throw PlanUnknown(label);
    name == nullptr ? lua_pushnil(state) : lua_pushstring(state, name);
    return 1;
  });
}

// int64(text) -> the integer, or nil if the text is not a 64-bit integer
int int64_from_text(lua_State* state) {
  const auto text = view_at(state, 1);
  const auto push_as = [state, text](auto value) {
    const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), value);
    failure == std::errc() && end == text.data() + text.size() ? push(state, value) : lua_pushnil(state);
  };
  text.starts_with('-') ? push_as(std::int64_t{}) : push_as(std::uint64_t{});
  return 1;
}

// is_int64(value) -> boolean
int native_is_int64(lua_State* state) {
  lua_pushboolean(state, is_int64(state, 1) ? 1 : 0);
  return 1;
}

// canonical(value) -> an ops.int64 for a whole Lua number from 10^14 to 2^53; any other value itself
int native_canonical(lua_State* state) {
  lua_settop(state, 1);
  if (lua_type(state, 1) == LUA_TNUMBER) push_whole_as_int64(state, lua_tonumber(state, 1));
  return 1;
}

// float(value) -> the nearest Lua number for an ops.int64; any other value itself
int native_float(lua_State* state) {
  lua_settop(state, 1);
  bool is_unsigned = false;
  std::uint64_t bits = 0;
  if (is_int64(state, 1) && to_int64(state, 1, is_unsigned, bits))
    lua_pushnumber(state,
                   is_unsigned ? static_cast<double>(bits) : static_cast<double>(static_cast<std::int64_t>(bits)));
  return 1;
}

}  // namespace

void add_unknown_natives(lua_State* state) {
  set_native(state, "unknown_field", unknown_field);
  set_native(state, "stop_if_unknown", stop_if_unknown);
  set_native(state, "is_unknown", native_is_unknown);
  set_native(state, "type_of_unknown", type_of_unknown);
  set_native(state, "int64", int64_from_text);
  set_native(state, "is_int64", native_is_int64);
  set_native(state, "canonical", native_canonical);
  set_native(state, "float", native_float);
}

}  // namespace opshost::lua
