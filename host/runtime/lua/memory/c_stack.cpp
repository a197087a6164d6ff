#include "host/runtime/lua/memory/c_stack.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <cstdint>

namespace opshost::lua {

namespace {

constexpr std::uintptr_t kAssumed = std::uintptr_t{8} << 20U;  ///< if the system sets no limit
constexpr std::uintptr_t kReserve = std::uintptr_t{1} << 20U;  ///< for the last call and for unwinding

std::uintptr_t here() {
  return reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0));
}  // only compared, never read

std::uintptr_t usable_size() {
  struct rlimit limit{};
  const bool named = ::getrlimit(RLIMIT_STACK, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  const std::uintptr_t size = named ? static_cast<std::uintptr_t>(limit.rlim_cur) : kAssumed;
  return size - std::min(kReserve, size / 2);
}

}  // namespace

bool c_stack_is_short() noexcept {
  // First called during the VM's setup, near the start of the stack.
  static thread_local const std::uintptr_t lowest = here() - usable_size();
  return here() < lowest;
}

void check_c_stack(lua_State* state) {
  if (c_stack_is_short()) luaL_error(state, "stack overflow: calls are nested too deeply");
}

}  // namespace opshost::lua
