#include "bindings/ssh/transport/channel.hpp"

#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

namespace {

struct ChannelRequest {
  Channel channel;
  std::function<long(LIBSSH2_CHANNEL*)> ask;

  static Awaitable<long> answer(std::shared_ptr<ChannelRequest> self, StopToken* stop) {
    LIBSSH2_CHANNEL* raw = self->channel.raw();
    const auto attempt = [self, raw]() -> long { return self->ask(raw); };
    const long answer = co_await self->channel.session().repeat_request(raw, attempt, stop);
    co_return answer;
  }
  static Awaitable<void> finish(std::shared_ptr<ChannelRequest> self) {
    try {
      co_await answer(self, nullptr);
    } catch (const Error&) {
      co_return;  // the session has freed the channel already
    }
  }
};

}  // namespace

Awaitable<long> request_on(Channel& channel, std::function<long(LIBSSH2_CHANNEL*)> ask, StopToken& stop) {
  const auto request = std::make_shared<ChannelRequest>();
  request->ask = std::move(ask);
  std::optional<Error> failed;
  request->channel = std::move(channel);
  long answer = 0;
  try {
    answer = co_await ChannelRequest::answer(request, &stop);
  } catch (const Error& error) {
    failed = error;
  }
  if (failed) {
    if (stop.stopped()) begin_later(request->channel.session().executor(), ChannelRequest::finish(request));
    throw Error(*failed);
  }
  channel = std::move(request->channel);
  co_return answer;
}

}  // namespace opshost::ssh
