#include "host/runtime/declare/interception.hpp"

#include "host/runtime/declare/shapes.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"

namespace opshost::lua {

namespace {

const char* access_of(const FunctionInfo& function) {
  if (function.effect != Effect::observe) return "change";
  return function.touches == gate::kTouchesNothing ? "nothing" : "read";
}

const char* result_of(const FunctionInfo& function) {
  switch (function.result->kind) {
    case Kind::nothing:
      return "nothing";
    case Kind::record:
    case Kind::handle:
      return "object";
    default:
      return "value";
  }
}

// as_result(value) -> the value, whose records now refuse other fields. Upvalue 1: the FunctionInfo
int as_result(lua_State* state) {
  lua_settop(state, 1);
  watch_records(state, 1, *static_cast<const FunctionInfo*>(lua_touserdata(state, lua_upvalueindex(1)))->result);
  return 1;
}

}  // namespace

void make_interceptable(lua_State* state, const FunctionInfo& function) {
  push_natives(state);
  lua_getfield(state, -1, "interceptable");
  lua_replace(state, -2);
  lua_insert(state, -2);
  lua_pushstring(state, function.qualified().c_str());
  lua_pushstring(state, access_of(function));
  lua_pushstring(state, result_of(function));
  lua_pushboolean(state, function.repeatable ? 1 : 0);
  lua_pushboolean(state, 0);
  lua_pushlightuserdata(state, const_cast<FunctionInfo*>(&function));  // Lua needs a void*; nobody writes through it
  lua_pushcclosure(state, as_result, 1);
  lua_call(state, 7, 1);
}

}  // namespace opshost::lua
