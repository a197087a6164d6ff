#include "bindings/zk/connection/addresses.hpp"

#include <algorithm>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/net/resolver.hpp"
#include "bindings/zk/connection/session_start.hpp"

namespace opshost::zk {

namespace {

std::string library_text(std::vector<std::string> addresses) {
  // After a failure the library skips one server. With an even number of servers it would never try half of them.
  if (addresses.size() % 2 == 0) addresses.push_back(addresses.front());
  std::string text;
  for (const auto& address : addresses) text += (text.empty() ? "" : ",") + address;
  return text;
}

struct Destination {
  std::shared_ptr<net::Route> route;
  HostPort server;
  TlsSettings tls;
  Duration connect_timeout;
  std::shared_ptr<const bool> ends_session;
};

Awaitable<std::unique_ptr<net::ByteStream>> open_for_session(Call& call, Destination to) {
  auto stream = co_await ServerStream::open(call, to.route, to.server, to.tls, to.connect_timeout);
  stream->end_session_at_close(to.ends_session);
  co_return stream;
}

Awaitable<void> start_in_time(Call& call, net::ByteStream& library, ServerStream& server, std::optional<SaslAuth> sasl,
                              Duration timeout) {
  const net::CallWithTimeout part(call, timeout);
  try {
    co_await start_session(part.call(), library, server, sasl);
  } catch (const net::Failure&) {
    if (part.is_over()) throw net::Failure(net::Obstacle::silent, "gave no answer within " + format_duration(timeout));
    throw;
  }
}

}  // namespace

bool Addresses::has_other_than(const Addresses& known) const {
  const std::string all = "," + known.text + ",";
  for (std::size_t begin = 0; begin < text.size();) {
    const auto end = std::min(text.find(',', begin), text.size());
    if (!all.contains("," + text.substr(begin, end - begin) + ",")) return true;
    begin = end + 1;
  }
  return false;
}

std::string Addresses::server_at(const std::string& address) const {
  const auto found = endpoints.find(address);
  return found == endpoints.end() ? address : found->second.server;
}

std::string Addresses::failure_at(const std::string& address, const std::string& seen_by_library) const {
  const auto found = endpoints.find(address);
  if (found == endpoints.end() || !found->second.opened->failure()) return seen_by_library;
  return found->second.opened->failure()->message();
}

std::optional<Error> Addresses::refusal(bool is_new_session) const {
  std::optional<Error> of_tls;
  std::size_t tls_failures = 0;
  for (const auto& [address, endpoint] : endpoints) {
    const auto& failure = endpoint.opened->failure();
    if (!failure) continue;
    if (failure->code() == "zk.auth_failed") return Error(failure->code(), endpoint.server + " " + failure->message());
    if (failure->code() != "zk.tls") continue;
    of_tls = Error(failure->code(), failure->message());
    ++tls_failures;
  }
  return is_new_session && tls_failures == endpoints.size() ? of_tls : std::nullopt;
}

Awaitable<Addresses> resolve_servers(Call& call, std::vector<HostPort> servers) {
  std::vector<std::string> found;
  std::string failures;
  for (const auto& server : servers) {
    try {
      const auto endpoints = co_await net::resolve(call, server.host, server.port);
      for (const auto& endpoint : endpoints)
        found.push_back(endpoint.address().to_string() + ':' + std::to_string(endpoint.port()));
    } catch (const net::Failure& failure) {
      failures += (failures.empty() ? "" : "; ") + failure.message();
    }
  }
  if (found.empty()) {
    Error error("zk.unreachable", failures);
    throw std::move(error).retryable();
  }
  Addresses addresses;
  addresses.text = library_text(std::move(found));
  co_return addresses;
}

Addresses endpoints_for(Call& call, const std::vector<HostPort>& servers, const ConnectOptions& options,
                        const TlsSettings& tls) {
  Addresses addresses;
  std::vector<std::string> found;
  net::Prelude prelude;
  if (tls.context || options.sasl) {
    prelude = [sasl = options.sasl, timeout = options.connect_timeout](Call& whole, net::ByteStream& library,
                                                                       net::ByteStream& server) {
      return start_in_time(whole, library, dynamic_cast<ServerStream&>(server), sasl, timeout);
    };
  }
  for (const auto& server : servers) {
    const Destination destination{.route = net::route_of(options.via),
                                  .server = server,
                                  .tls = tls,
                                  .connect_timeout = options.connect_timeout,
                                  .ends_session = addresses.ends_session};
    const auto open = [destination](Call& whole) { return open_for_session(whole, destination); };
    auto endpoint = net::PrivateEndpoint::listen(call, open, net::EndpointKind::loopback, prelude);
    found.push_back("127.0.0.1:" + std::to_string(endpoint->port()));
    addresses.endpoints[found.back()] = {text_of(server), std::move(endpoint)};
  }
  addresses.text = library_text(std::move(found));
  return addresses;
}

}  // namespace opshost::zk
