#pragma once
// Work on the file thread that goes on while its call does something else.
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "bindings/net/background_call.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::ssh {

/// The destructor does not wait: the work has to own its data.
template <class Result>
class BegunWork {
 public:
  /// `then` is called when the work has ended; not after the destructor.
  template <class Work>
  BegunWork(Call& call, Work work, std::function<void()> then = {}) : state_(std::make_shared<State>(call)) {
    state_->then = std::move(then);
    begin_later(call.executor(), run(state_, std::move(work)));
  }
  BegunWork(BegunWork&&) noexcept = default;
  BegunWork& operator=(BegunWork&& other) noexcept {
    std::swap(state_, other.state_);
    return *this;
  }
  ~BegunWork() {
    if (!state_) return;
    state_->then = nullptr;
    state_->call.stop().stop(StopReason::cancelled);
  }

  [[nodiscard]] bool is_finished() const { return state_->finished; }

  /// Waits for the end of the work. Throws its error, or Error("cancelled") if `call` is stopped before.
  Awaitable<Result> result(Call& call) {
    const auto state = state_;
    while (!state->finished) {
      if (call.stop().stopped()) throw Error("cancelled", "stopped while a thread worked on a file");
      co_await state->end.wait(call);
    }
    if (state->error) std::rethrow_exception(state->error);
    co_return std::move(*state->result);
  }

 private:
  struct State {
    explicit State(Call& begun_by) : call(begun_by), end(begun_by.executor()) {}
    net::BackgroundCall call;
    Event end;
    std::optional<Result> result;
    std::exception_ptr error;
    std::function<void()> then;
    bool finished = false;
  };

  template <class Work>
  static Awaitable<void> run(std::shared_ptr<State> state, Work work) {
    try {
      state->result = co_await state->call.blocking().run_file_work(state->call, std::move(work));
    } catch (const std::exception&) {
      state->error = std::current_exception();
    }
    state->finished = true;
    state->end.notify();
    if (state->then) state->then();
  }

  std::shared_ptr<State> state_;
};

}  // namespace opshost::ssh
