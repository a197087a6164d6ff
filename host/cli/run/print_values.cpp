#include "host/cli/run/print_values.hpp"

#include <unistd.h>

#include <string>

#include "host/cli/session.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/natives/shown_value.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

std::string text_for_programs(lua_State* thread, int index) {
  if (lua::is_error(thread, index)) return lua::one_line(lua::to_error(thread, index), {});
  if (lua_type(thread, index) == LUA_TTABLE) {
    if (auto text = lua::own_text(thread, index)) return *std::move(text);
  }
  const auto value = lua::value_from_lua(thread, index);
  const auto* text = value.get_if<std::string>();
  return text != nullptr ? *text : describe(value, 4096);
}

/// Leaves printer.print_each and its arguments on the stack of `main`. False: there is no memory for them.
bool push_printing(lua_State* main, lua_State* thread, int count) {
  int pushed = 0;
  const auto push = [thread, count](lua_State* state) {
    lua::push_internal(state, "printer");
    lua_getfield(state, -1, "print_each");
    lua_createtable(state, count, 0);
    for (int i = 1; i <= count; ++i) {
      lua_pushvalue(thread, i - count - 1);
      lua_xmove(thread, state, 1);
      lua_rawseti(state, -2, i);
    }
    lua_pushinteger(state, count);
    return 3;
  };
  if (lua::protect(main, push, pushed)) return true;
  lua_pop(main, 1);
  return false;
}

}  // namespace

bool has_function(lua_State* thread, int count) {
  for (int i = 1; i <= count; ++i) {
    if (lua_type(thread, -i) == LUA_TFUNCTION) return true;
  }
  return false;
}

void print_values(lua_State* thread, int count) {
  if (!is_terminal(STDOUT_FILENO) && !has_function(thread, count)) {
    const int first = lua_gettop(thread) - count + 1;
    for (int index = first; index < first + count; ++index) {
      std::string text;
      standard_output().while_formatting([&] { text = text_for_programs(thread, index); });
      standard_output().write(text + "\n");
    }
    return;
  }
  auto& scheduler = *lua::context_of(thread).scheduler;
  if (count == 0 || !push_printing(scheduler.main(), thread, count)) return;
  auto& fiber = scheduler.spawn(nullptr, scheduler.main(), 2);
  // Ctrl-C ends the printing without a message; the caller sees the interruption itself.
  if (!scheduler.run_until_ended(fiber) && !scheduler.stopped_now() && !scheduler.interrupted()) {
    say("opshost: " + lua::one_line(lua::to_error(fiber.thread, -1), {}) + "\n");
  }
  if (!scheduler.stopped_now()) scheduler.discard(fiber);
}

}  // namespace opshost::cli
