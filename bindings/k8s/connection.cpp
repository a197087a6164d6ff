#include "bindings/k8s/connection.hpp"

#include <charconv>
#include <utility>

#include "bindings/net/background_call.hpp"
#include "bindings/net/named_error.hpp"
#include "bindings/net/tunnel.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::k8s {

namespace {

/// Limit for an answer held in memory. Lists are read in parts.
constexpr std::uint64_t kAnswerLimit = 256ULL << 20U;
/// Limit for the body of a refusal.
constexpr std::uint64_t kRefusalLimit = 4ULL << 20U;

std::string address_of(const Server& server) {
  const bool bare_v6 = server.host.contains(':');
  return (bare_v6 ? "[" + server.host + "]" : server.host) + ":" + std::to_string(server.port);
}

/// The pause that the server asks for: whole seconds, never a date.
std::optional<Duration> retry_after(const net::HttpAnswer& answer) {
  const std::string* header = answer.head().header("Retry-After");
  int seconds = 0;
  if (header == nullptr || std::from_chars(header->data(), header->data() + header->size(), seconds).ec != std::errc())
    return std::nullopt;
  return std::chrono::seconds(std::max(seconds, 1));
}

std::string path_of(const std::string& target) { return target.substr(0, target.find('?')); }

}  // namespace

Connection::Connection(Server server) : server_(std::move(server)), route_(net::route_of(server_.via)) {
  texts_.ca = server_.ca;
  texts_.ca_from = server_.ca_from;
  texts_.verify = server_.verify;
  client_ = new_client();
}

Connection::~Connection() { client_->close(); }

std::shared_ptr<net::HttpClient> Connection::new_client() {
  net::HttpClient::Options options;
  options.host = address_of(server_);
  // Safe: callers hold both the client and this object.
  options.open = [this](Call& call) { return open(call); };
  options.explain = [this](const net::ErrorCode& error) {
    const auto better = tls_ ? net::tls_failure(error, *tls_, server_.tls_name) : std::nullopt;
    return better ? std::make_exception_ptr(*better) : nullptr;
  };
  return std::make_shared<net::HttpClient>(std::move(options));
}

void Connection::use_certificate(std::string certificate, std::string from, Secret key) {
  texts_.certificate = std::move(certificate);
  texts_.certificate_from = std::move(from);
  texts_.key = std::move(key);
  tls_ = nullptr;
  close_idle();
}

void Connection::close_idle() {
  client_->close();
  client_ = new_client();
}

bool Connection::can_renew(const Call& call) const {
  return renew_ && dynamic_cast<const net::BackgroundCall*>(&call) == nullptr;
}

Awaitable<void> Connection::renew(Call& call, bool are_refused) {
  if (can_renew(call)) co_await renew_(call, are_refused);
}

Awaitable<std::unique_ptr<net::ByteStream>> Connection::open(Call& call) {
  const auto& proxy = server_.proxy;
  auto stream = co_await route_->open_tcp(call, proxy ? proxy->host : server_.host, proxy ? proxy->port : server_.port,
                                          server_.connect_timeout);
  if (proxy) {
    if (proxy->kind == "https") {
      const auto trusted = co_await net::TlsContext::load(call, net::TlsFiles());
      stream = co_await net::start_tls(call, std::move(stream), trusted, proxy->host);
    }
    const net::Proxy tunnel{.kind = proxy->kind == "socks5" ? net::Proxy::Kind::socks5 : net::Proxy::Kind::http,
                            .name = proxy->kind + "://" + proxy->host + ":" + std::to_string(proxy->port),
                            .login = proxy->login ? proxy->login->reveal() : std::string()};
    co_await net::open_tunnel(call, *stream, tunnel, server_.host, server_.port);
  }
  if (!server_.secure) co_return stream;
  auto tls = tls_;
  if (!tls) {
    const auto client = client_;
    tls = co_await net::load_tls_texts(call, texts_);
    // With a new certificate there is a new client.
    if (client == client_) tls_ = tls;
  }
  auto secured = co_await net::start_tls(call, std::move(stream), tls, server_.tls_name);
  co_return secured;
}

Awaitable<Answer> Connection::send_once(Call& call, const Request& request) {
  net::HttpRequest sent{.method = request.method,
                        .target = server_.path + request.target,
                        .body = request.body,
                        .observes = !request.changes,
                        .lasts = request.lasts};
  sent.headers.emplace_back("Accept", request.accept);
  sent.headers.emplace_back("User-Agent", "opshost/" + std::string(build_info().version));
  if (!request.type.empty()) sent.headers.emplace_back("Content-Type", request.type);
  if (!token_.empty()) sent.headers.emplace_back("Authorization", "Bearer " + token_.reveal());
  for (const auto& [name, values] : server_.headers) {
    for (const auto& value : values) sent.headers.emplace_back(name, value);
  }
  sent.headers.insert(sent.headers.end(), request.upgrade.begin(), request.upgrade.end());
  const auto client = client_;
  std::optional<Error> failed;
  try {
    auto answer = co_await client->send(call, std::move(sent));
    co_return answer;
  } catch (const Error& error) {
    failed = net::named_error("k8s", error, server_.cluster);
  }
  throw *failed;
}

Awaitable<Answer> Connection::send(Call& call, Request request) {
  const auto self = shared_from_this();
  const std::string what = request.method + " " + path_of(request.target);
  if (request.changes && server_.secure && !server_.verify) call.note("unverified", server_.cluster);
  for (;;) {
    call.saw(what + " was not answered yet");
    auto answer = co_await send_once(call, request);
    const unsigned wanted = request.upgrade.empty() ? 200 : 101;
    if (answer->status() >= wanted && answer->status() < wanted + 100) co_return answer;
    auto refused = co_await refusal_of(call, *answer, request);
    const auto pause = is_overload(refused) ? retry_after(*answer) : std::nullopt;
    // Who names a time to come again has not carried it out.
    if (pause) refused.set_maybe_applied(false);
    if (!pause || !request.waits_if_busy || Clock::now() + *pause >= call.deadline()) throw refused;
    call.saw(refused.message());
    co_await pause_for(call, *pause);
    if (call.stop().stopped()) throw Error("cancelled", "stopped while the server was busy; nothing was carried out");
  }
}

Awaitable<std::shared_ptr<net::WebSocket>> Connection::open_socket(Call& call, Request request, std::string protocols) {
  const std::string what = request.method + " " + path_of(request.target);
  request.accept = "*/*";
  const auto headers = request.upgrade = net::WebSocket::headers(protocols);
  const auto answer = co_await send(call, std::move(request));
  const bool agrees = net::WebSocket::agrees(answer->head(), headers);
  auto connection = agrees ? answer->take_connection() : nullptr;
  if (connection) co_return std::make_shared<net::WebSocket>(std::move(connection));
  throw Error("k8s.protocol", what + " was not upgraded to a WebSocket; a proxy in front of the server may interfere")
      .on(server_.cluster);
}

/// The body may be incomplete; the status still decides about maybe_applied.
Awaitable<Error> Connection::refusal_of(Call& call, net::HttpAnswer& answer, const Request& request) {
  const RefusedRequest asked{.text = request.method + " " + path_of(request.target), .changes = request.changes};
  std::string body;
  try {
    body = co_await answer.read_all(call, kRefusalLimit);
  } catch (const Error& error) {
    body = "(the response was cut off: " + error.message() + ")";
  }
  co_return refusal(answer.status(), body, asked, server_.cluster);
}

Awaitable<std::string> Connection::read(Call& call, net::HttpAnswer& answer) {
  std::optional<Error> failed;
  try {
    auto piece = co_await answer.read(call);
    co_return piece;
  } catch (const Error& error) {
    failed = net::named_error("k8s", error, server_.cluster);
  }
  throw *failed;
}

Awaitable<std::string> Connection::read_all(Call& call, net::HttpAnswer& answer, std::string beginning) {
  std::optional<Error> failed;
  try {
    auto body = co_await answer.read_all(call, kAnswerLimit, std::move(beginning));
    co_return body;
  } catch (const Error& error) {
    failed = net::named_error("k8s", error, server_.cluster);
  }
  throw *failed;
}

}  // namespace opshost::k8s
