#include "bindings/docker/engine/endpoint.hpp"

#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "bindings/docker/engine/command_context.hpp"

namespace opshost::docker {

namespace {

constexpr std::string_view kDefaultEndpoint = "unix:///var/run/docker.sock";
constexpr std::uint16_t kTlsPort = 2376;
constexpr std::uint16_t kPlainPort = 2375;

[[noreturn]] void refuse(const std::string& what) { throw Error("usage.argument", what); }

std::string shown(const std::string& text) { return describe(Value(text)); }

std::optional<std::string> environment(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr || *value == '\0') return std::nullopt;
  return value;
}

template <class Number>
std::optional<Number> number_of(std::string_view text) {
  Number number{};
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (problem != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

/// Parses "h1:2376", "[fd00::7]:2376", "h1".
void read_address(Endpoint& endpoint, std::string_view address) {
  while (address.ends_with('/')) address.remove_suffix(1);
  std::string_view port;
  if (address.starts_with('[')) {
    const auto end = address.find(']');
    if (end == std::string_view::npos) refuse("the endpoint " + shown(endpoint.text) + " has no ] after its address");
    endpoint.host = address.substr(1, end - 1);
    address.remove_prefix(end + 1);
    if (address.starts_with(':')) port = address.substr(1);
  } else {
    const auto colon = address.find(':');
    endpoint.host = address.substr(0, colon);
    if (colon != std::string_view::npos) port = address.substr(colon + 1);
  }
  if (endpoint.host.empty() || endpoint.host.contains('/')) {
    refuse("the endpoint " + shown(endpoint.text) + " names no host: write tcp://HOST:PORT");
  }
  if (port.empty()) return;
  const auto number = number_of<std::uint16_t>(port);
  if (!number || *number == 0) refuse("the endpoint " + shown(endpoint.text) + " has no port from 1 to 65535");
  endpoint.port = *number;
}

/// A folder with only ca.pem is fine: not every engine asks for a client certificate.
net::TlsFiles files_in(const std::string& folder) {
  net::TlsFiles files{.ca = folder + "/ca.pem", .certificate = folder + "/cert.pem", .key = folder + "/key.pem"};
  std::error_code problem;
  const auto is_there = [&](const std::string& path) { return std::filesystem::exists(path, problem) || problem; };
  if (is_there(files.ca) && !is_there(files.certificate) && !is_there(files.key)) {
    files.certificate.clear();
    files.key.clear();
  }
  return files;
}

net::TlsFiles tls_files(const ConnectOptions& options) {
  net::TlsFiles files;
  if (options.cert_path) files = files_in(*options.cert_path);
  files.verify = options.verify;
  if (options.ca_file) files.ca = *options.ca_file;
  if (options.cert_file) files.certificate = *options.cert_file;
  if (options.key_file) files.key = *options.key_file;
  if (files.certificate.empty() && !files.key.empty()) refuse("key_file is given without cert_file");
  return files;
}

bool names_tls_files(const ConnectOptions& options) {
  return options.cert_path || options.ca_file || options.cert_file || options.key_file;
}

/// Reads the environment like the docker command, with two differences: certificates alone enable TLS, and DOCKER_TLS
/// without DOCKER_TLS_VERIFY does not disable verification.
void complete_from_environment(ConnectOptions& options, std::uint16_t port) {
  const auto folder = environment("DOCKER_CERT_PATH");
  const bool asked = environment("DOCKER_TLS_VERIFY") || environment("DOCKER_TLS");
  if (!options.tls && !names_tls_files(options)) {
    options.tls = asked || port == kTlsPort || (folder && port != kPlainPort);
  }
  if (names_tls_files(options) || !options.tls.value_or(false)) return;
  options.cert_path = folder;
  const auto users = command_folder();
  if (!folder && asked && !users.empty()) options.cert_path = users;
}

/// DOCKER_HOST in all forms that the docker command accepts: "h1:2376", "/run/docker.sock", "unix://", "tcp://:2375",
/// "tcp://h1".
std::string as_command_reads(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  if (text.starts_with('/')) return "unix://" + std::string(text);
  if (text == "unix://") return std::string(kDefaultEndpoint);
  if (text.contains("://") && !text.starts_with("tcp://")) return std::string(text);
  std::string address(text.starts_with("tcp://") ? text.substr(6) : text);
  const auto path = address.find('/');
  if (path != std::string::npos) return "tcp://" + address;
  if (address.empty() || address.starts_with(':')) address.insert(0, "localhost");
  const auto port = address.find(':', address.starts_with('[') ? address.find(']') : 0);
  if (port == std::string::npos) address += ":";
  if (address.ends_with(':')) address += std::to_string(kPlainPort);
  return "tcp://" + address;
}

/// Returns the engine that the docker command uses, and sets its TLS files in `options`.
std::string commands_endpoint(ConnectOptions& options, bool& from_environment) {
  if (const auto host = environment("DOCKER_HOST")) {
    from_environment = true;
    return as_command_reads(*host);
  }
  const auto context = options.via ? std::nullopt : command_context();
  if (!context || context->endpoint.empty()) return std::string(kDefaultEndpoint);
  const bool is_tcp = context->endpoint.starts_with("tcp://");
  if (is_tcp && !options.tls && !names_tls_files(options)) {
    options.tls = !context->tls_folder.empty();
    if (*options.tls) options.cert_path = context->tls_folder;
  }
  return context->endpoint;
}

}  // namespace

Endpoint endpoint_of(const std::optional<std::string>& given, const ConnectOptions& given_options) {
  ConnectOptions options = given_options;
  if (options.api_version && !api_number(*options.api_version)) {
    refuse("api_version is " + shown(*options.api_version) + "; write it as \"1.40\"");
  }
  Endpoint endpoint;
  bool from_environment = false;
  endpoint.text = given ? *given : commands_endpoint(options, from_environment);
  const std::string_view text = endpoint.text;
  if (text.starts_with("unix://")) {
    endpoint.path = text.substr(7);
    if (!endpoint.path.starts_with('/')) refuse("the endpoint " + shown(endpoint.text) + " needs an absolute path");
    if (options.tls.value_or(false) || names_tls_files(options)) {
      refuse("the endpoint " + shown(endpoint.text) + " is a Unix socket, which does not support TLS");
    }
    return endpoint;
  }
  if (text.starts_with("ssh://")) {
    // lua/ssh_endpoint.lua takes the endpoint from this error, and connects again with `via`.
    throw Error("usage.argument", "the endpoint " + shown(endpoint.text) + " needs the module ssh")
        .with(Value(ValueMap{{"ssh_endpoint", Value(endpoint.text)}}));
  }
  if (!text.starts_with("tcp://")) {
    refuse("the endpoint is " + shown(endpoint.text) + "; write unix:///PATH, tcp://HOST:PORT or ssh://HOST");
  }
  read_address(endpoint, text.substr(6));
  if (from_environment) complete_from_environment(options, endpoint.port);
  const bool secure = options.tls.value_or(endpoint.port != kPlainPort || names_tls_files(options));
  if (endpoint.port == 0) endpoint.port = secure ? kTlsPort : kPlainPort;
  if (secure) {
    endpoint.tls = tls_files(options);
  } else if (names_tls_files(options)) {
    refuse("certificates are given, but tls is false");
  }
  return endpoint;
}

std::optional<int> api_number(const std::string& version) {
  const auto point = version.find('.');
  if (point == std::string::npos) return std::nullopt;
  const auto major = number_of<int>(std::string_view(version).substr(0, point));
  const auto minor = number_of<int>(std::string_view(version).substr(point + 1));
  if (!major || !minor || *major < 1 || *minor < 0 || *minor > 999) return std::nullopt;
  return *major * 1000 + *minor;
}

}  // namespace opshost::docker
