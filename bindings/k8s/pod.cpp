#include "bindings/k8s/pod.hpp"

#include <utility>

#include "bindings/k8s/port_stream.hpp"
#include "bindings/net/call_with_timeout.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/net/named_error.hpp"

namespace opshost::k8s {

std::string Pod::name() const {
  // "/api/v1/namespaces/shop/pods/web-1"
  const auto pods = path().rfind("/pods/");
  const auto space = path().rfind('/', pods - 1);
  return "pod " + path().substr(pods + 6) + " in " + path().substr(space + 1, pods - space - 1);
}

Awaitable<std::unique_ptr<net::ByteStream>> Pod::open_tcp(Call& call, const std::string& host, std::uint16_t port,
                                                          Duration connect_timeout) {
  if (host != "localhost" && host != "127.0.0.1") {
    throw Error("usage.argument", "a pod only forwards to its own ports: write 127.0.0.1 instead of " + host);
  }
  const PodAddress pod{.connection = connection(), .path = path(), .uid = uid(), .name = name()};
  co_await pod.connection->renew(call, false);
  const net::CallWithTimeout part(call, connect_timeout);
  std::optional<Error> refused;
  try {
    auto stream = co_await open_port(part.call(), pod, port);
    co_return stream;
  } catch (const Error& error) {
    refused = error;
  }
  if (part.is_over()) {
    throw net::Failure(net::Obstacle::silent, "port " + std::to_string(port) + " of " + pod.name +
                                                  ": no answer within " + humanize_duration(connect_timeout));
  }
  if (refused->code() != "k8s.unauthorized" || !pod.connection->can_renew(call)) throw Error(*refused);
  co_await pod.connection->renew(call, true);
  auto stream = co_await open_port(call, pod, port);
  co_return stream;
}

Awaitable<std::unique_ptr<net::ByteStream>> Pod::open_unix(Call& /*call*/, const std::string& path,
                                                           const std::vector<std::string>& /*carrier*/) {
  throw Error("usage.argument", "the socket " + path + " cannot be reached through a pod, only its ports");
}

Awaitable<std::shared_ptr<Forward>> forward_port(Call& call, std::shared_ptr<Pod> pod, PortOptions options) {
  // The first connection shows whether there can be any. The port is opened for each client.
  const auto tried = co_await pod->open_tcp(call, "localhost", options.port, net::kConnectTimeout);
  tried->close();
  const net::ForwardedPort port{.host = "localhost", .port = options.port, .local_port = options.local_port};
  try {
    co_return std::make_shared<Forward>(call, pod, port);
  } catch (const Error& error) {
    throw net::named_error("k8s", error, pod->connection()->cluster());
  }
}

}  // namespace opshost::k8s
