#pragma once
// Judges the output of a program that runs without marks (bindings/common/end_mark.hpp), in a container without a
// shell. The engine drops output only if its buffer of 1 MB is full 2 s after the exit. That buffer arrives afterwards.
// So the output is complete if little arrives later than 2 s after the program was last seen running.
#include <memory>
#include <string>

#include "bindings/docker/engine/connection.hpp"
#include "bindings/net/background_call.hpp"

namespace opshost::docker {

class LateOutput {
 public:
  /// Polls the exec until it ends or this object is destroyed. `started` is a time before its start.
  LateOutput(Call& call, std::shared_ptr<Connection> engine, std::string id, TimePoint started);
  ~LateOutput();
  LateOutput(const LateOutput&) = delete;
  LateOutput& operator=(const LateOutput&) = delete;

  void count(std::size_t bytes);
  [[nodiscard]] bool may_be_cut() const;

 private:
  struct State {
    net::BackgroundCall call;
    TimePoint seen_running;
    std::size_t late_bytes = 0;
    State(Call& begun_by, TimePoint started) : call(begun_by), seen_running(started) {}
  };
  static Awaitable<void> poll(std::shared_ptr<State> state, std::shared_ptr<Connection> engine, std::string id);

  std::shared_ptr<State> state_;
};

}  // namespace opshost::docker
