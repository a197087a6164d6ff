#include "bindings/mysql/connection/settings.hpp"

#include <unistd.h>

#include <charconv>

#include "bindings/mysql/connection/defaults_file.hpp"
#include "bindings/mysql/connection/file_tls.hpp"
#include "bindings/mysql/connection/login_file.hpp"
#include "bindings/mysql/syntax/lexer.hpp"
#include "bindings/net/user_route.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/account.hpp"
#include "host/runtime/base/os/home.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::mysql {

namespace {

[[noreturn]] void refuse(const std::string& what) { throw Error("usage.argument", what); }

std::optional<std::string> find_default(const Defaults& defaults, const char* name) {
  const auto found = defaults.find(name);
  return found == defaults.end() ? std::nullopt : std::optional(found->second);
}

std::string own_user() {
  const auto account = find_account_with_id(geteuid());
  return account ? account->name : "root";
}

std::uint16_t port_from(const std::string& text) {
  std::uint16_t port = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (problem != std::errc() || end != text.data() + text.size() || port == 0) {
    throw Error("mysql.defaults_file",
                "the option file has the port " + describe(Value(text)) + ", which is not a valid port");
  }
  return port;
}

Secret secret_from(const Password& password) {
  if (const auto* secret = std::get_if<Secret>(&password)) return *secret;
  const auto& text = std::get<std::string>(password);
  return text.empty() ? Secret() : plain_password(text, "the script");
}

/// The option file that errors and the secret's source name.
std::string file_of(const ConnectOptions& options) { return options.defaults_file.value_or(login_file_path()); }

Defaults read_option_file(const std::string& path, const net::Via& via) {
  try {
    return read_defaults(in_home(path));
  } catch (const Error& failure) {
    if (!via || access(in_home(path).c_str(), R_OK) == 0) throw;
    throw Error(failure.code(), failure.message() + "; opshost reads it on this machine, not on " + (*via)->name() +
                                    ". Copy it here, or log in through the server's socket");
  }
}

Defaults defaults_of(const ConnectOptions& options) {
  Defaults defaults;
  if (options.defaults_file) defaults = read_option_file(*options.defaults_file, options.via);
  if (!options.login_path) return defaults;
  for (auto& [name, value] : read_login_path(login_file_path(), *options.login_path)) defaults[name] = std::move(value);
  return defaults;
}

void take_password(Settings& settings, const ConnectOptions& options, const Defaults& defaults) {
  if (options.password) {
    settings.password = secret_from(*options.password);
  } else if (const auto text = find_default(defaults, "password"); text && !text->empty()) {
    settings.password = Secret(*text, "file " + (options.login_path ? login_file_path() : file_of(options)));
  }
}

void take_place(Settings& settings, const ConnectOptions& options, const Defaults& defaults) {
  if (options.socket && (options.host || options.port)) refuse("give `socket`, or `host` and `port`: not both");
  if (const auto host = options.host ? options.host : find_default(defaults, "host")) settings.host = *host;
  // Clients use the socket of an option file only for this machine.
  const bool here = settings.host == "localhost" || !find_default(defaults, "host");
  const bool by_tcp = syntax::upper(find_default(defaults, "protocol").value_or("")) == "TCP";
  // For "localhost" the client library would use its own default socket.
  if (settings.host == "localhost") settings.host = "127.0.0.1";
  if (const auto port = find_default(defaults, "port")) settings.port = port_from(*port);
  if (options.port) settings.port = *options.port;
  if (!options.host && !options.port && here && !by_tcp)
    settings.socket = find_default(defaults, "socket").value_or("");
  if (options.socket) settings.socket = *options.socket;
  if (settings.host.empty()) refuse("`host` is empty");
  if (settings.port == 0) refuse("`port` is 0");
}

void take_tls(Settings& settings, const ConnectOptions& options, const Defaults& defaults) {
  if (!options.tls) {
    settings.tls = tls_from_file(defaults, file_of(options));
    settings.prefers_tls = !settings.tls && settings.socket.empty() && !file_disables_tls(defaults, file_of(options));
  } else if (const auto* wanted = std::get_if<bool>(&*options.tls)) {
    if (*wanted) settings.tls.emplace();
  } else {
    settings.tls = std::get<TlsOptions>(*options.tls);
  }
  if (!settings.tls) return;
  if (!settings.tls->ca) settings.tls->ca = find_default(defaults, "ssl-ca");
  if (!settings.tls->cert) settings.tls->cert = find_default(defaults, "ssl-cert");
  if (!settings.tls->key) settings.tls->key = find_default(defaults, "ssl-key");
  for (auto* file : {&settings.tls->ca, &settings.tls->cert, &settings.tls->key}) {
    if (*file) *file = in_home(**file);
  }
  if (settings.tls->cert.has_value() != settings.tls->key.has_value()) {
    refuse("`tls`: a certificate and its key go together: give both `cert` and `key`");
  }
}

// In these character sets a character may contain the byte of a backslash or a quote. That would mislead the lexer,
// which reads bytes.
void take_charset(Settings& settings, const ConnectOptions& options, const Defaults& defaults) {
  const auto charset = options.charset ? options.charset : find_default(defaults, "default-character-set");
  if (charset && !charset->empty() && lower_case(*charset) != "auto") settings.charset = lower_case(*charset);
  for (const char* ambiguous : {"big5", "cp932", "gb18030", "gbk", "sjis"}) {
    if (settings.charset != ambiguous) continue;
    refuse("the charset " + charset.value_or(settings.charset) +
           " has characters that contain the byte of a backslash, so statements cannot be parsed reliably; use "
           "utf8mb4: the server converts what it stores, and files can be converted by iconv");
  }
}

void take_times(Settings& settings, const ConnectOptions& options, const Defaults& defaults) {
  settings.timeout = options.timeout;
  if (options.connect_timeout) {
    settings.connect_timeout = *options.connect_timeout;
  } else if (const auto text = find_default(defaults, "connect-timeout")) {
    std::uint32_t seconds = 0;
    const auto [end, problem] = std::from_chars(text->data(), text->data() + text->size(), seconds);
    if (problem != std::errc() || end != text->data() + text->size()) {
      throw Error("mysql.defaults_file", "the option file has the connect-timeout " + describe(Value(*text)) +
                                             ", which is not a number of seconds");
    }
    if (seconds > 0) settings.connect_timeout = std::chrono::seconds(seconds);
  }
}

void take_route(Settings& settings, const ConnectOptions& options) {
  settings.via = options.via;
  settings.socket_user = options.socket_user;
  if (!options.socket_user) return;
  if (options.socket_user->empty()) refuse("`socket_user` is empty");
  if (settings.socket.empty() || !options.via || !std::dynamic_pointer_cast<net::UserRoute>(*options.via)) {
    refuse("`socket_user` needs `socket`, and an SSH connection as `via`");
  }
}

void check_text(const char* name, const std::string& text) {
  if (text.contains('\0')) refuse(std::string("`") + name + "` has a NUL byte");
}

}  // namespace

namespace {

std::string target_at(const Settings& settings, const std::string& through) {
  const std::string place =
      settings.socket.empty() ? settings.host + ":" + std::to_string(settings.port) : settings.socket;
  return "mysql " + settings.user + "@" + place + (through.empty() ? "" : " via " + through);
}

}  // namespace

std::string Settings::target() const { return target_at(*this, via ? (*via)->name() : ""); }

std::string Settings::lasting_target() const { return target_at(*this, via ? (*via)->lasting_name() : ""); }

Settings settings_from(const ConnectOptions& options) {
  const Defaults defaults = defaults_of(options);
  Settings settings;
  take_place(settings, options, defaults);
  settings.user = options.user ? *options.user : find_default(defaults, "user").value_or(own_user());
  take_password(settings, options, defaults);
  settings.database = options.database ? *options.database : find_default(defaults, "database").value_or("");
  take_tls(settings, options, defaults);
  take_charset(settings, options, defaults);
  take_times(settings, options, defaults);
  settings.get_server_public_key = options.get_server_public_key.value_or(
      switch_from_file(defaults, "get-server-public-key", file_of(options)).value_or(false));
  settings.plain = options.plain;
  take_route(settings, options);
  check_text("host", settings.host);
  check_text("socket", settings.socket);
  check_text("socket_user", settings.socket_user.value_or(""));
  check_text("user", settings.user);
  check_text("database", settings.database);
  check_text("charset", settings.charset);
  return settings;
}

}  // namespace opshost::mysql
