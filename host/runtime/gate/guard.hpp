#pragma once
// A guard of a procedure: a condition checked before every change in its scope. Those changes are sent one at a time.
#include <deque>
#include <memory>

#include "host/runtime/fiber/event.hpp"

namespace opshost::gate {

class Guard {
 public:
  /// `question` is the registry slot of the Lua function that checks the condition; `slot` keeps it alive.
  Guard(int question, std::shared_ptr<void> slot) : question_(question), slot_(std::move(slot)) {}

  [[nodiscard]] int question() const { return question_; }

  /// Waits for its turn, in order of arrival. Throws if the call is stopped meanwhile.
  Awaitable<void> enter(Call& call);
  void leave();

 private:
  int question_;
  std::shared_ptr<void> slot_;
  bool entered_ = false;
  std::deque<std::weak_ptr<Event>> waiting_;
};

/// Leaves all entered guards, in reverse order.
class GuardTurns {
 public:
  GuardTurns() = default;
  GuardTurns(const GuardTurns&) = delete;
  GuardTurns& operator=(const GuardTurns&) = delete;
  ~GuardTurns() { leave(); }

  void entered(std::shared_ptr<Guard> guard) { guards_.push_back(std::move(guard)); }
  void leave();

 private:
  std::vector<std::shared_ptr<Guard>> guards_;
};

}  // namespace opshost::gate
