#include "bindings/ssh/host.hpp"

#include <utility>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/net/named_error.hpp"
#include "bindings/ssh/transport/channel_stream.hpp"

namespace opshost::ssh {

namespace {

constexpr Duration kAliveTimeout = std::chrono::seconds(5);

std::string place_of(const std::string& via, const std::string& host, std::uint16_t port) {
  return "port " + std::to_string(port) + " of " + host + ", asked for through " + via;
}

net::Failure silent_failure(const std::string& via, const std::string& host, std::uint16_t port, Duration waited) {
  return {net::Obstacle::silent, place_of(via, host, port) + ": no answer within " + humanize_duration(waited)};
}

net::Failure tcp_failure(const std::string& via, const std::string& host, std::uint16_t port, const std::string& why) {
  const std::string where = place_of(via, host, port);
  if (why.contains("connect failed")) {
    return {net::Obstacle::refused, where + ": it cannot connect there: nothing listens, or no route"};
  }
  if (why.contains("prohibited")) {
    return {net::Obstacle::permission, where + ": its sshd does not allow forwarding (AllowTcpForwarding)"};
  }
  return {net::Obstacle::other, where + ": " + why};
}

/// True if the host soon opens or refuses a channel.
Awaitable<bool> answers(Call& call, std::shared_ptr<Session> session, bool through_openssh) {
  const net::CallWithTimeout limited(call, kAliveTimeout);
  try {
    const OpenedChannel opened = co_await session->open_channel(ChannelTarget(), limited.call().stop());
    if (auto* const* raw = std::get_if<LIBSSH2_CHANNEL*>(&opened)) {
      Channel channel(session, *raw);
      // Through the user's master, only the start of a session reaches the host.
      if (through_openssh) co_await request_startup(channel, "subsystem", "sftp", limited.call().stop());
    }
    co_return !std::holds_alternative<ChannelBusy>(opened);
  } catch (const Error&) {
    if (call.stop().stopped()) throw;
    co_return false;  // lost, or silent
  }
}

}  // namespace

std::shared_ptr<Connection> Host::open_connection() const {
  if (!connection_) throw Error("closed", "the host that was given as `via` is closed");
  return connection_;
}

Awaitable<bool> is_alive(Call& call, std::shared_ptr<Connection> connection) {
  try {
    const auto session = co_await connection->session(call);
    const bool through_openssh = uses_openssh(connection->options());
    if (co_await answers(call, session, through_openssh)) co_return true;
    // The connection may be older. Calls that run over a silent connection continue to wait, because the host may only
    // be slow.
    const auto second = connection->second();
    co_await second->session(call);
    second->close();
  } catch (const Error& error) {
    // A silent jump host says nothing about this host.
    if (error.code() != "ssh.unreachable" || error.target() != connection->name()) throw;
    co_return false;
  }
  co_return true;
}

Awaitable<bool> log_in(Call& call, std::shared_ptr<Connection> connection) {
  try {
    co_await connection->session(call);
  } catch (const Error& error) {
    if (call.stop().stopped()) throw;
    connection->failed_login = Connection::FailedLogin{.error = error, .time = Clock::now()};
    co_return false;
  }
  co_return true;
}

Awaitable<std::shared_ptr<Forward>> open_forward(Call& call, std::shared_ptr<Connection> connection,
                                                 ForwardOptions options) {
  // Connect first, so that an error is reported here and not hidden from the clients of the port.
  co_await connection->session(call);
  const net::ForwardedPort port{
      .host = options.host, .port = options.port, .local_host = options.local_host, .local_port = options.local_port};
  try {
    co_return std::make_shared<Forward>(call, std::make_shared<Host>(connection), port);
  } catch (const Error& error) {
    throw net::named_error("ssh", error, {});
  }
}

Awaitable<std::unique_ptr<net::ByteStream>> Host::open_tcp(Call& call, const std::string& host, std::uint16_t port,
                                                           Duration connect_timeout) {
  const auto connection = open_connection();
  // Opening the session has its own timeout, not `connect_timeout`.
  try {
    co_await connection->session(call);
  } catch (const Error& error) {
    if (call.stop().stopped()) throw;
    throw Error(error.code(), error.message() + " (on the way to " + host + " port " + std::to_string(port) + ")")
        .on(error.target())
        .retryable(error.is_retryable())
        .with(error.detail());
  }
  std::optional<net::Failure> failure;
  Channel channel;
  const net::CallWithTimeout part(call, connect_timeout);
  try {
    channel = co_await connection->open_tcp_channel(part.call(), host, port);
  } catch (const Error& error) {
    if (call.stop().stopped() && !part.call().seen().empty()) call.saw(part.call().seen());
    if (part.is_over()) {
      failure = silent_failure(connection->name(), host, port, connect_timeout);
    } else if (error.code() == "ssh.channel") {
      failure = tcp_failure(connection->name(), host, port, error.message());
    } else {
      throw;
    }
  }
  if (failure) throw net::Failure(*failure);
  co_return make_channel_stream(std::move(channel), connection);
}

}  // namespace opshost::ssh
