#include "bindings/docker/engine/registry.hpp"

#include <algorithm>
#include <initializer_list>
#include <map>

#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::docker {

namespace {

constexpr const char* kHub = "docker.io";
/// The address under which engines and the docker command know the login for Docker Hub.
constexpr const char* kHubLogin = "https://index.docker.io/v1/";

std::map<std::string, StoredLogin>& stored_logins() {
  static std::map<std::string, StoredLogin> logins;
  return logins;
}

bool is_name_character(char c) {
  const char lower = lower_case(c);
  return (lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') || std::string_view("._-/:@[]+").contains(c);
}

bool has_any(const std::string& text, std::initializer_list<const char*> phrases) {
  return std::ranges::any_of(phrases, [&](const char* phrase) { return text.contains(phrase); });
}

}  // namespace

ImageReference reference_of(const std::string& name) {
  const auto at_sign = name.find('@');
  ImageReference image{.registry = kHub, .repository = name.substr(0, at_sign), .version = "latest"};
  const auto colon = image.repository.rfind(':');
  if (colon != std::string::npos && image.repository.find('/', colon) == std::string::npos) {
    image.version = image.repository.substr(colon + 1);
    image.repository.resize(colon);
  }
  if (at_sign != std::string::npos) image.version = name.substr(at_sign + 1);
  if (image.repository.empty() || image.version.empty() || (at_sign != std::string::npos && !image.has_digest()) ||
      name.starts_with("sha256:") || name.contains("//") || !std::ranges::all_of(name, is_name_character)) {
    throw Error(
        "usage.argument",
        describe(Value(name), 300) + " is not the name of an image; write [REGISTRY/]REPOSITORY[:TAG][@sha256:DIGEST]");
  }
  // The first part is a registry only if it looks like a host; "library/nginx" is on Docker Hub.
  const auto slash = image.repository.find('/');
  const std::string first = image.repository.substr(0, slash);
  const bool is_host =
      first.find_first_of(".:") != std::string::npos || first == "localhost" || first != lower_case(first);
  if (slash != std::string::npos && is_host && first != "index.docker.io") image.registry = first;
  return image;
}

std::string registry_of(const std::string& name) { return reference_of(name).registry; }

void use_login(const std::string& registry, const std::optional<StoredLogin>& login) {
  stored_logins().erase(registry);
  if (login) stored_logins().emplace(registry, *login);
}

void check_login(const LoginOptions& options) {
  if (options.user.has_value() != options.password.has_value())
    throw Error("usage.argument", "a login needs both `user` and `password`");
  if (options.user && options.anonymous)
    throw Error("usage.argument", "give `user` and `password`, or `anonymous`: not both");
}

std::optional<StoredLogin> login_for(const ImageReference& image, const LoginOptions& options) {
  check_login(options);
  if (options.user) return StoredLogin{.origin = "the options", .user = options.user, .password = options.password};
  const auto stored = stored_logins().find(image.registry);
  if (options.anonymous || stored == stored_logins().end()) return std::nullopt;
  return stored->second;
}

std::string login_header(const ImageReference& image, const std::optional<StoredLogin>& login) {
  ValueMap fields;
  if (login) {
    fields.emplace_back("serveraddress", image.registry == kHub ? kHubLogin : image.registry);
    if (login->user) fields.emplace_back("username", *login->user);
    if (login->password) fields.emplace_back("password", login->password->reveal());
    if (login->identity_token) fields.emplace_back("identitytoken", login->identity_token->reveal());
    if (login->registry_token) fields.emplace_back("registrytoken", login->registry_token->reveal());
  }
  // The engine takes only the URL alphabet, and pulls without a login if it cannot decode the header.
  auto header = base64_encoded(json_text(Value(std::move(fields))));
  std::ranges::replace(header, '+', '-');
  std::ranges::replace(header, '/', '_');
  return header;
}

// Engines pass on the registry's words, mostly with the status 500, so only the text tells the cause.
Error registry_error(const ImageReference& image, const std::optional<StoredLogin>& login, const EngineRefusal& refused,
                     const std::string& engine) {
  const std::string said = lower_case(refused.message);
  std::string code = "docker.registry";
  std::string what = "the engine could not get " + image.text() + " from its registry";
  if (has_any(said, {"unauthorized:", "401 unauthorized", "403 forbidden", "authentication required", "access denied",
                     "denied: requested access", "no basic auth credentials", "invalid username/password"}) ||
      said.starts_with("denied:")) {
    code = "docker.login";
    what = "the registry " + image.registry + " refused " + image.text();
    if (login) {
      what +=
          " to " + (login->user ? "the user " + describe(Value(*login->user)) : "the token") + " from " + login->origin;
    } else {
      what += " without a login; give `user` and `password`, or run `docker login` on this machine";
    }
  } else if (refused.status == 404 || has_any(said, {"manifest unknown", "name unknown", "no matching manifest"})) {
    code = "docker.not_found";
    what = "the registry " + image.registry + " has no image " + image.text();
  }
  const bool may_pass =
      refused.status == 429 ||
      has_any(said, {"connection refused", "connection reset", "timeout", "toomanyrequests", "429 too many requests",
                     "unexpected eof", "502 bad gateway", "503 service unavailable"});
  return Error(code, what + " (" + one_line(refused.message, 500) + ")")
      .on(engine)
      .retryable(code == "docker.registry" && may_pass)
      .with(value_of(refused));
}

}  // namespace opshost::docker
