#include "host/runtime/gate/guard.hpp"

namespace opshost::gate {

Awaitable<void> Guard::enter(Call& call) {
  while (entered_) {
    const auto turn = std::make_shared<Event>(call.executor());
    waiting_.push_back(turn);
    co_await turn->wait(call);
    if (call.stop().stopped()) {
      if (!entered_) leave();  // pass the turn, which this call has just got, to the next one
      throw Error("cancelled", "stopped while other changes under the same guard were in progress");
    }
  }
  entered_ = true;
}

void Guard::leave() {
  entered_ = false;
  while (!waiting_.empty()) {
    const auto next = waiting_.front().lock();
    waiting_.pop_front();
    if (!next) continue;
    next->notify();
    return;
  }
}

void GuardTurns::leave() {
  while (!guards_.empty()) {
    guards_.back()->leave();
    guards_.pop_back();
  }
}

}  // namespace opshost::gate
