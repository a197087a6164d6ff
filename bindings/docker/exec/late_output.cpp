#include "bindings/docker/exec/late_output.hpp"

#include <utility>

#include "bindings/docker/exec/exec.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::docker {

namespace {

constexpr Duration kEngineWaitsForOutput = std::chrono::seconds(2);
constexpr Duration kRunningPollInterval = std::chrono::milliseconds(500);
constexpr std::size_t kNearlyFullBuffer = 900'000;

}  // namespace

LateOutput::LateOutput(Call& call, std::shared_ptr<Connection> engine, std::string id, TimePoint started)
    : state_(std::make_shared<State>(call, started)) {
  begin_later(call.executor(), poll(state_, std::move(engine), std::move(id)));
}

LateOutput::~LateOutput() { state_->call.stop().stop(StopReason::cancelled); }

void LateOutput::count(std::size_t bytes) {
  if (Clock::now() > state_->seen_running + kEngineWaitsForOutput) state_->late_bytes += bytes;
}

bool LateOutput::may_be_cut() const { return state_->late_bytes >= kNearlyFullBuffer; }

Awaitable<void> LateOutput::poll(std::shared_ptr<State> state, std::shared_ptr<Connection> engine, std::string id) {
  for (;;) {
    try {
      co_await pause_for(state->call, kRunningPollInterval);
      if (state->call.stop().stopped()) co_return;
      const auto asked = Clock::now();
      const auto status = co_await find_exec(state->call, engine, id);
      if (!status || !status->running) co_return;
      state->seen_running = asked;
      if (Clock::now() < asked + kEngineWaitsForOutput) state->late_bytes = 0;
    } catch (const Error&) {
      // Without an answer, more bytes count as late. The run reports a lost engine itself.
      if (state->call.stop().stopped()) co_return;
    }
  }
}

}  // namespace opshost::docker
