#pragma once
// Requests to one API server: through TLS with certificates held as text, a proxy or a jump host.
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/k8s/refusal.hpp"
#include "bindings/net/http/client.hpp"
#include "bindings/net/http/web_socket.hpp"
#include "bindings/net/route.hpp"
#include "bindings/net/tls/texts.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::k8s {

struct ProxyServer {
  std::string kind{};
  std::string host{};
  std::uint16_t port = 0;
  std::optional<Secret> login{};
};
OPSHOST_RECORD(ProxyServer, "A proxy in front of a server", (kind, "\"http\", \"https\" or \"socks5\"", required),
               (host, "its name", required), (port, "its port", required), (login, "\"name:password\""))

/// What bindings/k8s/lua has found out about a server.
struct Server {
  std::string cluster{};
  bool secure = true;
  std::string host{};
  std::uint16_t port = 0;
  std::string path{};
  std::string tls_name{};
  std::string ca{};
  std::string ca_from{};
  bool verify = true;
  std::map<std::string, std::vector<std::string>> headers{};
  std::optional<ProxyServer> proxy{};
  net::Via via{};
  Duration connect_timeout = net::kConnectTimeout;
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(Server, "An API server and how to reach it", (cluster, "the cluster in messages", required),
               (secure, "false: without TLS"), (host, "its name or address", required), (port, "its port", required),
               (path, "in front of every path: \"/k8s/clusters/c-1\""), (tls_name, "the name in its certificate"),
               (ca, "PEM text of the authorities; empty: the system's"), (ca_from, "where that text is from"),
               (verify, "false: do not verify the server"), (headers, "sent with every request"), (proxy, "the proxy"),
               (via, "an ssh connection to tunnel through"), (connect_timeout, "timeout for one attempt to connect"),
               (timeout, "default timeout of a call"))

struct Request {
  std::string method = "GET";
  std::string target{};  ///< path and query
  std::string accept = "application/json";
  std::string type{};  ///< of the body
  std::string body{};
  bool changes = false;
  bool lasts = false;         ///< a watch or a followed log
  bool waits_if_busy = true;  ///< false: throws the refusal at once
  /// Those of a WebSocket; empty: an ordinary request.
  net::HttpHeaders upgrade{};
};

using Answer = std::unique_ptr<net::HttpAnswer>;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  explicit Connection(Server server);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] const std::string& cluster() const { return server_.cluster; }
  [[nodiscard]] const std::optional<Duration>& default_timeout() const { return server_.timeout; }

  /// Sent with every further request; empty: none.
  void use_token(Secret token) { token_ = std::move(token); }
  /// For requests that no Lua code prepares, those to ports of pods: `renew` gets valid credentials where the old ones
  /// have ended. It takes true if the server has refused them.
  void renew_with(Callback<bool> renew) { renew_ = std::move(renew); }
  /// Calls in the background have no fiber for Lua code, so the last credentials have to do.
  [[nodiscard]] bool can_renew(const Call& call) const;
  Awaitable<void> renew(Call& call, bool are_refused);
  /// For new connections; those under the old certificate are not used any more.
  void use_certificate(std::string certificate, std::string from, Secret key);

  /// Closes the connections that nobody uses. Later requests open new ones.
  void close_idle();

  /// Sends a request and returns its answer. Waits and sends again while the server is too busy to carry it out.
  /// Throws refusal(...), and the errors of connections under the names of this binding.
  Awaitable<Answer> send(Call& call, Request request);
  /// The same for a WebSocket. `protocols`: names with commas, one of which the server chooses.
  Awaitable<std::shared_ptr<net::WebSocket>> open_socket(Call& call, Request request, std::string protocols);
  /// The next piece of a body.
  Awaitable<std::string> read(Call& call, net::HttpAnswer& answer);
  /// The rest of a body, appended to `beginning`.
  Awaitable<std::string> read_all(Call& call, net::HttpAnswer& answer, std::string beginning = {});

 private:
  Awaitable<std::unique_ptr<net::ByteStream>> open(Call& call);
  Awaitable<Answer> send_once(Call& call, const Request& request);
  Awaitable<Error> refusal_of(Call& call, net::HttpAnswer& answer, const Request& request);
  [[nodiscard]] std::shared_ptr<net::HttpClient> new_client();

  Server server_;
  std::shared_ptr<net::Route> route_;
  Secret token_;
  Callback<bool> renew_;
  net::TlsTexts texts_;
  std::shared_ptr<const net::TlsContext> tls_;
  std::shared_ptr<net::HttpClient> client_;
};

}  // namespace opshost::k8s
