#include "host/runtime/declare/shell_call.hpp"

#include <string>

#include "host/runtime/declare/callable.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"

namespace opshost::lua {

namespace {

void push_listed_codes(lua_State* state, const AcceptedCodes* accept) {
  const auto* codes = std::get_if<ExitCodeList>(accept);
  if (codes == nullptr) return lua_pushnil(state);
  lua_newtable(state);
  int index = 0;
  for (const std::int64_t code : *codes) {
    lua_pushnumber(state, static_cast<lua_Number>(code));
    lua_rawseti(state, -2, ++index);
  }
}

/// Pops the list on top of the stack. `take` sees each item on top of the stack.
template <class Take>
void pop_list(lua_State* state, Take take) {
  for (int index = 1; index <= static_cast<int>(lua_objlen(state, -1)); ++index) {
    lua_rawgeti(state, -1, index);
    take();
    lua_pop(state, 1);
  }
  lua_pop(state, 1);
}

}  // namespace

void prepare_shell_line(lua_State* state, Effect effect, Command& command, AcceptedCodes* accept) {
  if (command.shell_line.empty()) return;
  const auto call = [&](lua_State* inner) {
    push_natives(inner);
    lua_getfield(inner, -1, "internal");
    lua_pushliteral(inner, "shell/start");
    lua_call(inner, 1, 1);
    lua_pushlstring(inner, command.shell_line.data(), command.shell_line.size());
    lua_pushstring(inner, effect == Effect::observe ? "read" : "run");
    push_listed_codes(inner, accept);
    lua_call(inner, 3, 2);
    return 2;
  };
  if (int count = 0; !protect(state, call, count)) {
    const Error failure = to_error(state, -1);
    lua_pop(state, 1);
    // In a plan, "kill <stdout of change 1>" is no syntax error of the run.
    if (failure.code() == "usage.argument" && mentions_unknown(state, {Value(command.shell_line)})) return;
    throw Error(failure);
  }
  if (accept != nullptr && lua_istable(state, -1)) {
    auto& codes = accept->emplace<ExitCodeList>();
    pop_list(state, [&] { codes.push_back(lua_tointeger(state, -1)); });
  } else {
    lua_pop(state, 1);
  }
  command.argv.clear();
  pop_list(state, [&] {
    std::size_t length = 0;
    const char* word = lua_tolstring(state, -1, &length);
    command.argv.emplace_back(word, length);
  });
}

}  // namespace opshost::lua
