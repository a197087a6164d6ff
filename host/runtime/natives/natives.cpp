#include "host/runtime/natives/natives.hpp"

#include "host/runtime/declare/callable.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/natives/declaration_tables.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/test/test_natives.hpp"

namespace opshost::lua {

void push_internal(lua_State* state, const char* name) {
  push_natives(state);
  lua_getfield(state, -1, "internal");
  lua_pushstring(state, name);
  lua_call(state, 1, 1);
  lua_remove(state, -2);
}

void set_native(lua_State* state, const char* name, lua_CFunction function) {
  lua_pushcfunction(state, function);
  lua_setfield(state, -2, name);
}

std::string field_text(lua_State* state, int index, const char* field) {
  lua_getfield(state, index, field);
  std::size_t length = 0;
  const char* text = lua_type(state, -1) == LUA_TSTRING ? lua_tolstring(state, -1, &length) : "";
  std::string value(text, length);
  lua_pop(state, 1);
  return value;
}

std::string_view view_at(lua_State* state, int index) {
  std::size_t length = 0;
  const char* text = luaL_checklstring(state, index, &length);
  return {text, length};
}

bool field_flag(lua_State* state, int index, const char* field) {
  lua_getfield(state, index, field);
  const bool value = lua_toboolean(state, -1) != 0;
  lua_pop(state, 1);
  return value;
}

int native_body(lua_State* state, const std::function<int()>& body) {
  int count = 0;
  try {
    count = body();
  } catch (const PlanUnknown& unknown) {
    push_plan_unknown(state, unknown.label);
    count = kRaise;
  } catch (const Error& error) {
    push_error(state, error);
    count = kRaise;
  }
  if (count == kPark) {
    fiber::Scheduler::push_sentinel(state);
    return lua_yield(state, 1);
  }
  if (count != kRaise) return count;
  locate_error(state);
  return lua_error(state);
}

namespace {

/// Adds the declared natives to the table on top of the stack.
void add_declared_natives(lua_State* state) {
  static const Module module = [] {
    Module natives("", "");
    for (const auto declare :
         {declare_fleet_natives, declare_gate_natives, declare_history_natives, declare_inventory_natives,
          declare_journal_natives, declare_progress_natives, declare_question_natives, declare_run_natives,
          declare_scope_natives, declare_screen_natives, declare_script_natives, declare_secret_natives,
          declare_text_natives}) {
      declare(natives);
    }
    return natives;
  }();
  for (const auto& function : module.functions()) {
    push_callable(state, *function);
    lua_setfield(state, -2, function->name.c_str());
  }
}

}  // namespace

void add_natives(lua_State* state) {
  add_declared_natives(state);
  add_fiber_natives(state);
  add_error_natives(state);
  add_loader_natives(state);
  add_declare_natives(state);
  add_declaration_tables(state);
  add_unknown_natives(state);
  add_text_natives(state);
  add_pause_natives(state);
  add_output_natives(state);
  add_journal_natives(state);
  add_question_natives(state);
  set_native(state, "add_test_natives", add_test_natives);
}

}  // namespace opshost::lua
