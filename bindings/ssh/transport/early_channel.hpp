#pragma once
// A channel that is opened while its call waits for something else, which saves a round trip. Only for opshost's own
// follow-up commands: for a script's command, opening the channel is the proof that the connection is alive.
#include <functional>
#include <memory>

#include "bindings/ssh/transport/channel.hpp"
#include "host/runtime/fiber/call.hpp"

namespace opshost::ssh {

class EarlyChannel {
 public:
  /// `on_refusal` is called if the server refuses the channel.
  static std::shared_ptr<EarlyChannel> open(std::shared_ptr<Session> session, std::function<void()> on_refusal);

  /// The channel; empty if it is not open. Never waits.
  Channel take();
  /// Closes the channel, now or when it opens. False: it was not open.
  bool drop();

 private:
  static Awaitable<void> run(std::weak_ptr<EarlyChannel> owner, std::shared_ptr<Session> session,
                             std::function<void()> on_refusal);

  Channel channel_;
  bool is_wanted_ = true;
};

}  // namespace opshost::ssh
