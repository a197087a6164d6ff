#pragma once
// Names of images in registries, logins, and what a registry's refusal means.
#include <optional>
#include <string>

#include "bindings/docker/errors.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::docker {

struct ImageReference {
  std::string registry{};    ///< "registry.example.com:5000", "docker.io"
  std::string repository{};  ///< as written, with its registry
  std::string version{};     ///< the digest if there is one, else the tag

  [[nodiscard]] bool has_digest() const { return version.contains(':'); }
  [[nodiscard]] std::string text() const { return repository + (has_digest() ? "@" : ":") + version; }
};

/// The default tag is "latest": without a tag, the engine would pull all of them. Throws Error("usage.argument").
ImageReference reference_of(const std::string& name);
std::string registry_of(const std::string& name);

struct LoginOptions {
  std::optional<std::string> user{};
  std::optional<Secret> password{};
  bool anonymous = false;
};
OPSHOST_RECORD(LoginOptions, "The login for a registry; default is that of the docker command on this machine",
               (user, "user name at the registry"), (password, "that user's password or access token"),
               (anonymous, "true: send no login, and do not read that of the docker command"))

struct StoredLogin {
  std::string origin{};
  std::optional<std::string> user{};
  std::optional<Secret> password{};
  std::optional<Secret> identity_token{};
  std::optional<Secret> registry_token{};
};
OPSHOST_RECORD(StoredLogin, "A login of the docker command", (origin, "where it is from, for messages"), (user, ""),
               (password, ""), (identity_token, ""), (registry_token, ""))

/// Sets the login for calls without their own; nullopt: there is none.
void use_login(const std::string& registry, const std::optional<StoredLogin>& login);

/// Throws Error("usage.argument").
void check_login(const LoginOptions& options);
/// nullopt: anonymous.
std::optional<StoredLogin> login_for(const ImageReference& image, const LoginOptions& options);
/// The value of X-Registry-Auth. It contains the secrets.
std::string login_header(const ImageReference& image, const std::optional<StoredLogin>& login);

/// The error for what the engine has reported about a registry: docker.login, docker.not_found or docker.registry.
Error registry_error(const ImageReference& image, const std::optional<StoredLogin>& login, const EngineRefusal& refused,
                     const std::string& engine);

}  // namespace opshost::docker
