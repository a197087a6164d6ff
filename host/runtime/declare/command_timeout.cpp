#include "host/runtime/declare/command_timeout.hpp"

#include <algorithm>

#include "host/runtime/declare/callable.hpp"
#include "host/runtime/fiber/last_line.hpp"
#include "host/runtime/fiber/scheduler.hpp"

namespace opshost::lua {

namespace {

/// Killing a package manager or a migration after a minute does more harm than waiting.
constexpr Duration kTimeoutOfChange = std::chrono::hours(1);

/// A helper passes its own default as an option, and marks the table (stdlib/internal/default_timeout.lua).
bool has_explicit_timeout(lua_State* state, int options) {
  if (lua_type(state, options) != LUA_TTABLE) return false;
  const int top = lua_gettop(state);
  lua_pushliteral(state, "timeout");
  lua_rawget(state, options);
  const bool is_explicit = !lua_isnil(state, -1) && luaL_getmetafield(state, options, "__default_timeout") == 0;
  lua_settop(state, top);
  return is_explicit;
}

}  // namespace

Duration default_command_timeout(const gate::Scope* scope, Duration usual, bool is_plain_change) {
  if (scope == nullptr || !scope->step) return is_plain_change ? std::max(usual, kTimeoutOfChange) : usual;
  const Duration of_step = std::max(usual, scope->step->command_timeout);
  if (!is_plain_change || scope->step->is_whole) return of_step;
  const Duration of_procedure = scope->step->default_timeout;
  return std::max(of_step, of_procedure > Duration::zero() ? of_procedure : kTimeoutOfChange);
}

Duration timeout_of_command(lua_State* state, int options, Effect effect, Duration usual, bool has_connection_default) {
  if (has_explicit_timeout(state, options)) return usual;
  return default_command_timeout(context_of(state).scheduler->current_scope(), usual,
                                 effect != Effect::observe && !has_connection_default);
}

Duration timeout_of_statement(lua_State* state, int options, Duration usual) {
  // A helper such as set_global keeps its own default (stdlib/internal/default_timeout.lua).
  if (lua_type(state, options) == LUA_TTABLE && luaL_getmetafield(state, options, "__usual_timeout") != 0) {
    lua_pop(state, 1);
    return usual;
  }
  return is_outside_of_procedure(context_of(state)) ? kTimeoutOfChange : usual;
}

bool is_outside_of_procedure(const Context& context) {
  // A plan has no run, and the hook `on_finish` has no `uses`.
  const auto* scope = context.scheduler->current_scope();
  return context.run == nullptr && (scope == nullptr || !scope->uses);
}

bool shows_last_line(lua_State* state, Effect effect) {
  const auto* scope = context_of(state).scheduler->current_scope();
  if (scope == nullptr || !scope->step || scope->step->is_whole) return false;
  if (effect == Effect::observe || !LastLine::is_watched()) return false;
  // The script of a ready step has a description, and its output is internal.
  const bool is_ready_step = scope->filled == std::vector<std::string>{"script"};
  return !scope->sensitive && !is_ready_step;
}

}  // namespace opshost::lua
