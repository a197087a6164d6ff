#pragma once
// Coroutines that wait for a repeated event: input of a session, or a closed channel.
#include <memory>
#include <optional>
#include <vector>

#include "host/runtime/fiber/call.hpp"

namespace opshost::ssh {

/// Belongs to the loop's thread.
class WaitList {
 public:
  explicit WaitList(asio::any_io_executor executor) : executor_(std::move(executor)) {}
  WaitList(const WaitList&) = delete;
  WaitList& operator=(const WaitList&) = delete;

  /// Returns after the next wake_all, or when the call is stopped; the caller has to check which.
  Awaitable<void> wait(StopToken* stop = nullptr);
  void wake_all();
  /// Destroys the waiting coroutines without resuming them, at the end of the loop.
  void abandon();
  [[nodiscard]] bool empty() const { return entries_.empty(); }

 private:
  using Resume = asio::async_result<asio::use_awaitable_t<>, void()>::handler_type;
  struct Entry {
    std::optional<Resume> resume;
    bool woken = false;
  };

  static Awaitable<void> suspend(Entry& entry);
  static void wake(const asio::any_io_executor& executor, Entry& entry);

  asio::any_io_executor executor_;
  std::vector<std::shared_ptr<Entry>> entries_;
};

}  // namespace opshost::ssh
