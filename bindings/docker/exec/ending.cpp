#include "bindings/docker/exec/ending.hpp"

#include <utility>

#include "bindings/docker/exec/request.hpp"
#include "bindings/net/background_call.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::docker {

namespace {

using namespace std::chrono_literals;

/// Time for queries and signals, in addition to the grace. It is shorter than what the host gives a stopped call
/// (Context::unwind_within, 5 s), because the result has to be reported before that.
constexpr Duration kAnswersTake = 4s;
constexpr Duration kBetweenLooks = 100ms;
constexpr int kLooks = 10;

/// A process that replaced its environment has no mark, so ask the engine whether the program still runs.
Awaitable<bool> has_ended_for_engine(Call& call, std::shared_ptr<Connection> engine, std::string id) {
  for (int looks = 0; looks < kLooks; ++looks) {
    const auto status = co_await find_exec(call, engine, id);
    if (!status || !status->running) co_return true;
    co_await pause_for(call, kBetweenLooks);
  }
  co_return false;
}

}  // namespace

Awaitable<ExecEnding> end_exec(Call& call, std::shared_ptr<Container> container, std::string mark, std::string id,
                               Duration grace) {
  const auto side = std::make_shared<net::BackgroundCall>(call);
  // The grace counts only once the engine has answered.
  const auto began = Clock::now();
  side->stop_after(kAnswersTake, side);
  ExecEnding result;
  try {
    const int left = co_await end_marked(*side, container, std::move(mark), grace, [&](int count) {
      result.signalled = count > 0;
      side->stop_after(began + grace + kAnswersTake - Clock::now(), side);
    });
    const bool has_ended = co_await has_ended_for_engine(*side, container->engine(), std::move(id));
    result.ended = left == 0 && has_ended;
  } catch (const Error& error) {
    result.problem = side->stop().stopped() ? "it took too long; last seen: " + side->seen() : error.message();
  }
  co_return result;
}

}  // namespace opshost::docker
