#include "host/cli/run/overlooked.hpp"

#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"

namespace opshost::cli {

namespace {

/// Pushes the function that returns them; false: the script had no fan-out.
bool push_teller(lua_State* state) {
  int count = 0;
  const bool fine = lua::protect(
      state,
      [](lua_State* inner) {
        lua::push_natives(inner);
        lua_getfield(inner, -1, "overlooked_failures");
        return 1;
      },
      count);
  if (fine && lua_isfunction(state, -1)) return true;
  lua_pop(state, 1);
  return false;
}

}  // namespace

std::optional<Outcome> overlooked_failures(Runtime& runtime) {
  if (!push_teller(runtime.vm().state())) return std::nullopt;
  std::optional<Outcome> failure;
  auto asked = runtime.run_prepared(0, [&failure](lua_State* thread, int results) {
    if (results == 0 || !lua::is_error(thread, results)) return;
    auto error = lua::to_error(thread, results);
    const int exit_code = exit_code_of(error);
    failure = {.error = std::move(error), .at = lua::error_position(thread, results), .exit_code = exit_code};
  });
  return asked.returned ? failure : std::optional(std::move(asked));
}

}  // namespace opshost::cli
