#pragma once
// A handle in a run under `opshost test`: it has a class and a subject, but no object. So a real client refuses it like
// a closed one. Its null pointer has an owner, which that of a closed handle has not.
#include "host/runtime/lua/handle_box.hpp"

namespace opshost::lua {

inline std::shared_ptr<void> mock_object() { return {std::make_shared<char>(), nullptr}; }

inline bool is_mock(const HandleBox& box) { return !box.object && box.object.use_count() > 0; }

/// True for a mock handle that a declaration of `wanted` accepts.
inline bool is_mock_of(lua_State* state, int index, const HandleClass& wanted) {
  const auto* box = to_any_handle(state, index);
  return box != nullptr && is_mock(*box) && (box->handle_class == &wanted || box->handle_class->also.contains(&wanted));
}

}  // namespace opshost::lua
