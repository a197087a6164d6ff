#pragma once
// Starts coroutines at once, in the current turn of the loop. co_spawn posts each one first, which costs a turn and a
// poll of all descriptors. The launcher reuses finished coroutines instead.
#include <optional>
#include <vector>

#include "host/runtime/fiber/asio.hpp"

namespace opshost::fiber {

class Launcher {
 public:
  /// Destroy it before the io_context, which then frees the idle coroutines.
  explicit Launcher(asio::io_context& io) : io_(io) {}
  Launcher(const Launcher&) = delete;
  Launcher& operator=(const Launcher&) = delete;

  /// Runs `work` until its first wait; if no idle coroutine is left, in the next turn. `work` must not throw.
  void start(Awaitable<void> work);

 private:
  using Resume = asio::async_result<asio::use_awaitable_t<>, void()>::handler_type;
  /// An idle coroutine: the slot for its next work, and the handler that resumes it.
  struct Idle {
    std::optional<Awaitable<void>>* work;
    Resume resume;
  };
  /// Limits the number of idle coroutines, which would otherwise keep the memory of the busiest moment.
  static constexpr std::size_t kMostIdle = 256;

  Awaitable<void> work_on(Awaitable<void> first);
  Awaitable<void> next_work(std::optional<Awaitable<void>>& work);

  asio::io_context& io_;
  std::vector<Idle> idle_;
};

}  // namespace opshost::fiber
