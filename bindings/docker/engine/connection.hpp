#pragma once
// Sends requests to one engine: negotiates the API version, reuses connections, throws typed errors.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/docker/engine/endpoint.hpp"
#include "bindings/net/http/client.hpp"

namespace opshost::docker {

using Answer = std::unique_ptr<net::HttpAnswer>;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Endpoint endpoint, const ConnectOptions& options);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// The engine in messages and error targets: "tcp://h1:2376", "unix:///run/docker.sock via admin@jump1".
  [[nodiscard]] const std::string& name() const { return name_; }
  /// The engine with its machine, for plans: a change of that machine may affect the engine.
  [[nodiscard]] const std::string& subject() const { return subject_; }
  /// The same for saved plans, which need the way there and a name that stays.
  [[nodiscard]] std::string lasting_subject() const;
  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }
  /// The host that it is reached through; nullopt: none.
  [[nodiscard]] std::optional<std::string> via_name() const;

  /// Default timeout of calls; nullopt: the general default.
  [[nodiscard]] std::optional<Duration> default_timeout() const { return timeout_; }

  /// An existing connection with this name; nullptr: there is none.
  static std::shared_ptr<Connection> find(const std::string& name);

  /// Sends a request; its target has no version yet. Throws for an error status (errors.hpp). If the engine no longer
  /// supports the negotiated version, it negotiates again and repeats the request.
  Awaitable<Answer> send(Call& call, net::HttpRequest request);
  /// Like `ask`, but in the engine's newest API version. Only for an engine that `has_newer_api`.
  Awaitable<std::string> ask_newest(Call& call, net::HttpRequest request);
  /// True if the engine's last answer named a newer API version than this binding knows. In older versions, an engine
  /// hides and ignores the newer fields of a container, such as HostConfig.Umask.
  [[nodiscard]] bool has_newer_api() const;
  /// Reads the next piece of a body, or the rest of it; throws the errors of this binding.
  Awaitable<std::string> read(Call& call, net::HttpAnswer& answer);
  Awaitable<std::string> read_all(Call& call, net::HttpAnswer& answer);
  /// Sends a request and returns the whole body.
  Awaitable<std::string> ask(Call& call, net::HttpRequest request);
  Awaitable<std::string> get(Call& call, std::string target);
  /// A POST for a change; `body` is JSON, or empty.
  Awaitable<std::string> post(Call& call, std::string target, std::string body = {});

  /// The API version in use, as a number: 1040. Negotiates it on the first call.
  Awaitable<int> version(Call& call);
  /// Throws Error("docker.api_version") if the engine is too old for a feature, which it would silently ignore.
  /// `since`: the version that introduced it; `what`: its name, "init".
  Awaitable<void> needs_version(Call& call, int since, std::string what);
  /// Connects if necessary, and checks that the engine answers.
  Awaitable<void> ping(Call& call);

  void close();

 private:
  Awaitable<std::unique_ptr<net::ByteStream>> open(Call& call);
  Awaitable<Answer> send_versioned(Call& call, net::HttpRequest request, std::optional<int> in_version = std::nullopt);
  Awaitable<std::string> body_of(Call& call, net::HttpAnswer& answer, bool changes);
  Awaitable<Answer> send_raw(Call& call, net::HttpRequest request);
  Awaitable<std::string> words_of_refusal(Call& call, net::HttpAnswer& answer, std::string what, bool changes);
  Awaitable<int> negotiate(Call& call);
  static std::vector<Connection*>& all();
  /// The machine that the engine is on, in subjects.
  [[nodiscard]] std::string machine() const;

  Endpoint endpoint_;
  std::shared_ptr<net::Route> route_;
  Duration connect_timeout_;
  std::optional<Duration> timeout_;
  std::string name_;
  std::string subject_;
  std::optional<int> version_;
  int engines_newest_ = 0;
  bool pinned_ = false;  ///< the script has set the version
  std::shared_ptr<const net::TlsContext> tls_;
  std::shared_ptr<net::HttpClient> client_;
};

/// Returns the shared connection for these arguments, so that scripts that connect twice use the same sockets.
std::shared_ptr<Connection> connection_for(const std::optional<std::string>& endpoint, const ConnectOptions& options);

}  // namespace opshost::docker
