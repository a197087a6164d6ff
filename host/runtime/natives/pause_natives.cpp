// Holds for stdlib: pause fibers while a lock may be lost.
#include <memory>

#include "host/runtime/declare/handle.hpp"
#include "host/runtime/fiber/fiber_pause.hpp"
#include "host/runtime/fiber/pause_condition.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

using fiber::FiberPause;
using FiberPausePtr = std::shared_ptr<FiberPause>;

constexpr const char* kHold = "opshost.hold";

std::shared_ptr<fiber::PauseCondition> lease_of(const HandleBox* box) {
  if (box == nullptr) return nullptr;
  const auto as_lease = box->handle_class->also.find(&handle_class<fiber::PauseCondition>());
  if (as_lease == box->handle_class->also.end()) return nullptr;
  return std::static_pointer_cast<fiber::PauseCondition>(as_lease->second(box->object));
}

// hold(lease) -> a new hold, off, nested in that of the current fiber. `lease`: a handle that implements
// PauseCondition, or nil
int new_hold(lua_State* state) {
  auto& fiber = *context_of(state).scheduler->current();
  const HandleBox* box = lua_isnoneornil(state, 1) ? nullptr : to_any_handle(state, 1);
  luaL_argcheck(state, box != nullptr || lua_isnoneornil(state, 1), 1, "lease expected");
  push_object<FiberPausePtr>(state, kHold, std::make_shared<FiberPause>(fiber.hold, lease_of(box)));
  return 1;
}

// enter_hold(hold): applies the hold to the current fiber and all fibers that it starts
int enter_hold(lua_State* state) {
  context_of(state).scheduler->current()->hold = object_at<FiberPausePtr>(state, kHold);
  return 0;
}

// set_hold(hold, on): pauses its fibers, or lets them continue
int set_hold(lua_State* state) {
  object_at<FiberPausePtr>(state, kHold)->set(lua_toboolean(state, 2) != 0, *context_of(state).scheduler);
  return 0;
}

}  // namespace

void add_pause_natives(lua_State* state) {
  set_native(state, "hold", new_hold);
  set_native(state, "enter_hold", enter_hold);
  set_native(state, "set_hold", set_hold);
}

}  // namespace opshost::lua
