// Output and log for stdlib: print, io.write, ops.print, log.
#include <algorithm>
#include <array>

#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/declare/operation.hpp"
#include "host/runtime/fiber/output_drain.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/cut_stdout.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/output_format.hpp"

namespace opshost::lua {

namespace {

using fiber::OutputDrain;
using fiber::Scheduler;

bool may_wait(lua_State* state, Scheduler& scheduler) {
  const auto* fiber = scheduler.current();
  return fiber != nullptr && !fiber->must_stop() && lua_isyieldable(state) != 0;
}

int push_end_without_reader(lua_State* state) {
  const Error end = Error("exit", "the reader of stdout has left")
                        .with(ValueMap{{"exit_code", static_cast<std::int64_t>(ExitCode::reader_left)}});
  lua_pushboolean(state, 0);
  push_stop(state, end, 0);
  return 2;
}

// write(text, ending): writes to stdout. Waits only if the buffer for a slow reader is full. The optional ending spares
// `print` a new Lua string for each line.
int write(lua_State* state) {
  const auto start = view_at(state, 1);
  const auto ending = lua_type(state, 2) == LUA_TSTRING ? view_at(state, 2) : std::string_view();
  auto& drain = *static_cast<OutputDrain*>(lua_touserdata(state, lua_upvalueindex(1)));
  auto& scheduler = *context_of(state).scheduler;
  const bool is_taken = context_of(state).is_muted || drain.offer(std::string(start).append(ending));
  if (standard_output().ends_script()) return push_end_without_reader(state);
  if (is_taken || !may_wait(state, scheduler)) {
    lua_pushboolean(state, 1);
    return 1;
  }
  return native_body(state, [&] {
    const auto waiter = drain.wait();
    scheduler.timers().set(*waiter, fiber::earlier_of(kNoDeadline, *scheduler.current()));
    scheduler.park(waiter);
    return kPark;
  });
}

// write_collected(): see Output::write_collected
int write_collected(lua_State*) {
  standard_output().write_collected();
  return 0;
}

// for_stdout(format, ...) -> the text that `format(...)` returns, which must not wait. See Output::while_formatting
int for_stdout(lua_State* state) {
  int status = 0;
  standard_output().while_formatting([&] { status = lua_pcall(state, lua_gettop(state) - 1, 1, 0); });
  return status == 0 ? 1 : lua_error(state);
}

// guard_cut_stdout(value) -> the value; for a command's result from a journal or a test
int native_guard_cut_stdout(lua_State* state) {
  lua_settop(state, 1);
  guard_cut_stdout(state);
  return 1;
}

// divert_from_json(text) -> true if the text went to stderr: with --json, stdout has only JSON documents
int divert_from_json(lua_State* state) {
  const auto text = view_at(state, 1);
  const bool is_diverted = is_json_output() && !trimmed(text).empty() && !parse_json(text);
  // It is still what the script prints, but stderr is a log.
  if (is_diverted) standard_error().write(displayed(text, std::max(standard_output().masks(), Masks::own_secrets)));
  lua_pushboolean(state, is_diverted ? 1 : 0);
  return 1;
}

// write_stderr(text) -> the number of bytes that wait for the reader. The caller has redacted the text
int write_stderr(lua_State* state) {
  const auto text = view_at(state, 1);
  if (!context_of(state).is_muted && !text.empty()) standard_error().write(text);
  lua_pushnumber(state, static_cast<lua_Number>(standard_error().kept()));
  return 1;
}

// warn(text): logs a warning
int warn(lua_State* state) {
  if (!context_of(state).is_muted) log(Level::warn, view_at(state, 1));
  return 0;
}

// log(level, text); level is "debug", "info", "warn" or "error"
int native_log(lua_State* state) {
  static constexpr std::array<const char*, 5> kLevels{"debug", "info", "warn", "error", nullptr};
  static_assert(static_cast<int>(Level::debug) == 0 && static_cast<int>(Level::error) == 3);
  const auto level = static_cast<Level>(luaL_checkoption(state, 1, nullptr, kLevels.data()));
  if (!context_of(state).is_muted) log(level, view_at(state, 2));
  return 0;
}

// is_json_output() -> boolean
int native_is_json_output(lua_State* state) {
  lua_pushboolean(state, is_json_output() ? 1 : 0);
  return 1;
}

}  // namespace

void add_output_natives(lua_State* state) {
  push_object<OutputDrain>(state, "opshost.output", *context_of(state).scheduler, standard_output());
  lua_pushcclosure(state, write, 1);
  lua_setfield(state, -2, "write");
  set_native(state, "write_collected", write_collected);
  set_native(state, "for_stdout", for_stdout);
  set_native(state, "guard_cut_stdout", native_guard_cut_stdout);
  set_native(state, "divert_from_json", divert_from_json);
  set_native(state, "write_stderr", write_stderr);
  set_native(state, "warn", warn);
  set_native(state, "log", native_log);
  set_native(state, "is_json_output", native_is_json_output);
}

}  // namespace opshost::lua
