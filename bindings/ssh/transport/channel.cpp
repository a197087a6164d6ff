#include "bindings/ssh/transport/channel.hpp"

#include <set>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/log/log.hpp"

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

/// Once for each name, not for each of many hosts. A pattern of SendEnv may match variables that nobody needs there.
void warn_of_refused_variable(const SentVariable& variable, const std::string& host) {
  static thread_local std::set<std::string> warned;
  if (variable.place.empty() || !warned.insert(variable.name).second) return;
  log(Level::warn, host + ": the server refuses the variable " + variable.name +
                       " of SetEnv, so commands run without it; add it to AcceptEnv in the host's sshd_config");
}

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

Awaitable<void> send_environment(Channel& channel, std::string host, StopToken& stop) {
  const auto session = channel.shared_session();
  const std::vector<SentVariable> variables = session->environment();
  for (const SentVariable& variable : variables) {
    std::function<long(LIBSSH2_CHANNEL*)> ask = [variable](LIBSSH2_CHANNEL* raw) -> long {
      return libssh2_channel_setenv_ex(raw, variable.name.data(), static_cast<unsigned>(variable.name.size()),
                                       variable.value.data(), static_cast<unsigned>(variable.value.size()));
    };
    const long answer = co_await request_on(channel, std::move(ask), stop);
    session->throw_if_lost();
    if (answer == 0) continue;
    warn_of_refused_variable(variable, host);
    // Each request costs a round trip.
    std::erase_if(session->environment(), [&variable](const SentVariable& one) { return one.name == variable.name; });
  }
}

}  // namespace opshost::ssh
