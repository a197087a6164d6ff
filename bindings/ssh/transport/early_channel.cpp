#include "bindings/ssh/transport/early_channel.hpp"

#include <utility>

#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

std::shared_ptr<EarlyChannel> EarlyChannel::open(std::shared_ptr<Session> session, std::function<void()> on_refusal) {
  auto early = std::make_shared<EarlyChannel>();
  const auto executor = session->executor();
  begin_later(executor, run(early, std::move(session), std::move(on_refusal)));
  return early;
}

Awaitable<void> EarlyChannel::run(std::weak_ptr<EarlyChannel> owner, std::shared_ptr<Session> session,
                                  std::function<void()> on_refusal) {
  StopToken never;
  ChannelTarget target;
  OpenedChannel opened;
  try {
    opened = co_await session->open_channel(std::move(target), never);
  } catch (const Error&) {
    co_return;  // the session is lost, which the call itself reports
  }
  if (std::holds_alternative<ChannelRefused>(opened)) on_refusal();
  auto** raw = std::get_if<LIBSSH2_CHANNEL*>(&opened);
  if (raw == nullptr) co_return;
  Channel channel(session, *raw);
  if (const auto early = owner.lock(); early && early->is_wanted_) early->channel_ = std::move(channel);
}

Channel EarlyChannel::take() {
  is_wanted_ = false;
  // sshd closes an idle channel after its ChannelTimeout.
  if (channel_ && (channel_.session().is_lost() || channel_.session().has_closed(channel_.raw()))) channel_.close();
  return std::move(channel_);
}

bool EarlyChannel::drop() {
  is_wanted_ = false;
  return static_cast<bool>(std::exchange(channel_, Channel()));
}

}  // namespace opshost::ssh
