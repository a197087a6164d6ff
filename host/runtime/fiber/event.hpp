#pragma once
// An event that wakes the coroutines waiting for it. It may happen again and again. For use on the loop's thread.
#include "host/runtime/fiber/call.hpp"

namespace opshost {

class Event {
 public:
  explicit Event(const asio::any_io_executor& executor) : timer_(executor, kNoDeadline) {}

  /// Wakes everybody who waits now. Who waits later waits for the next time.
  void notify() { timer_.cancel(); }

  /// Returns after the next notify. The event has to live until then.
  Awaitable<void> wait() {
    boost::system::error_code woken;
    co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
  /// Returns after the next notify, or when the call is stopped; the caller checks which.
  Awaitable<void> wait(Call& call) {
    const auto reaction = call.stop().on_stop([this] { notify(); });
    if (!call.stop().stopped()) co_await wait();
  }

 private:
  asio::steady_timer timer_;
};

/// Sleeps for this time, or until the call is stopped.
Awaitable<void> pause_for(Call& call, Duration duration);

}  // namespace opshost
