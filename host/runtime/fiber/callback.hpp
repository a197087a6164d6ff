#pragma once
// A Lua function that a call runs while it is in progress, such as `on_line`.
#include <memory>

#include "host/runtime/fiber/call.hpp"

namespace opshost {

/// Runs in the fiber that made the call. The call waits for it, so a slow callback slows down the call and nothing
/// queues up. `Args` are for the declaration (help and stubs); the values are passed as Value.
template <class... Args>
class Callback {
 public:
  Callback() = default;
  /// `reference` is the function's slot in the Lua registry; `release` frees it with the last copy.
  Callback(int reference, std::shared_ptr<void> release) : reference_(reference), release_(std::move(release)) {}

  explicit operator bool() const { return release_ != nullptr; }

  /// Waits until the function returned. A Lua error in it stops the call and becomes the call's error.
  Awaitable<void> operator()(Call& call, Args... args) const {
    return call.run_callback(reference_, ValueList{Value(std::move(args))...});
  }

 private:
  int reference_ = 0;
  std::shared_ptr<void> release_;
};

}  // namespace opshost
