#pragma once
// The address of an engine, and the options for connecting to it.
#include <optional>
#include <string>

#include "bindings/net/route.hpp"
#include "bindings/net/tls/tls.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::docker {

struct ConnectOptions {
  std::optional<bool> tls{};
  std::optional<std::string> cert_path{};
  std::optional<std::string> ca_file{};
  std::optional<std::string> cert_file{};
  std::optional<std::string> key_file{};
  bool verify = true;
  net::Via via{};
  std::optional<std::string> api_version{};
  Duration connect_timeout = net::kConnectTimeout;
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(ConnectOptions, "Options for connecting to an engine",
               (tls, "use TLS for tcp://; default is true unless the port is 2375"),
               (cert_path, "folder with ca.pem, cert.pem and key.pem, like DOCKER_CERT_PATH"),
               (ca_file, "PEM file of trusted CA certificates; default is the system's"),
               (cert_file, "PEM file of the client certificate"),
               (key_file, "PEM file of its key, without a passphrase"),
               (verify,
                "false: skip certificate verification, which allows a man-in-the-middle attack. The journal "
                "marks every change sent this way"),
               (via, "an ssh connection to tunnel through"),
               (api_version, "API version: \"1.40\"; default is the newest that both sides support"),
               (connect_timeout, "timeout for one attempt to connect"),
               (timeout, "default timeout of a call that has no default of its own; default is 60s"))

struct Endpoint {
  std::string text{};  ///< as users write it: "tcp://h1:2376"
  std::string path{};  ///< path of a Unix socket; empty: TCP
  std::string host{};
  std::uint16_t port = 0;
  std::optional<net::TlsFiles> tls{};
};

/// Parses the endpoint given to docker.connect. Without one, it finds the engine that the docker command would use:
/// first DOCKER_HOST with DOCKER_TLS, DOCKER_TLS_VERIFY and DOCKER_CERT_PATH; then DOCKER_CONTEXT or the current
/// context, but not with `via`, because they belong to this machine; then the default socket. Throws
/// Error("usage.argument").
Endpoint endpoint_of(const std::optional<std::string>& given, const ConnectOptions& options);

/// Converts "1.40" to a number for comparisons: 1040. nullopt: not a version.
std::optional<int> api_number(const std::string& version);

}  // namespace opshost::docker
