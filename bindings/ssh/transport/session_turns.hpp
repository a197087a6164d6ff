#pragma once
// The sessions of a loop take turns. Each one decrypts, or exchanges keys, for up to a millisecond: if many are
// answered together, timers and everything else would have to wait for all of them.
#include <deque>
#include <functional>
#include <utility>

#include "host/runtime/fiber/asio.hpp"

namespace opshost::ssh {

class SessionTurns final : public asio::execution_context::service {
 public:
  // Boost 1.74 requires this member to find the service.
  static inline asio::execution_context::id id;  // NOLINT(readability-identifier-naming)

  explicit SessionTurns(asio::execution_context& context) : asio::execution_context::service(context) {}
  static SessionTurns& of(const asio::any_io_executor& executor) {
    return asio::use_service<SessionTurns>(asio::query(executor, asio::execution::context));
  }

  /// Calls `wake`, which posts a session's work: now, or after the work of the sessions that asked before. The loop
  /// handles its events between two of them.
  void ask(const asio::any_io_executor& executor, std::function<void()> wake) {
    waiting_.push_back(std::move(wake));
    if (!std::exchange(busy_, true)) next(executor);
  }

 private:
  void shutdown() override { waiting_.clear(); }

  void next(const asio::any_io_executor& executor) {
    busy_ = !waiting_.empty();
    if (!busy_) return;
    const auto wake = std::move(waiting_.front());
    waiting_.pop_front();
    wake();
    // Behind the work that was posted just now.
    asio::post(executor, [this, executor] { next(executor); });
  }

  std::deque<std::function<void()>> waiting_;
  bool busy_ = false;
};

}  // namespace opshost::ssh
