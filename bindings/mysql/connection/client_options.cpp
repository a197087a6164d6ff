#include "bindings/mysql/connection/client_options.hpp"

#include <cerrno>
#include <fstream>

#include "bindings/mysql/bind.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"

namespace opshost::mysql {

namespace {

void add(std::string& file, const char* name, const std::string& value) {
  file += name;
  file += "=\"";
  for (const char c : value) {
    if (c == '\n') {
      file += "\\n";
    } else if (c == '\r') {
      file += "\\r";
    } else {
      if (c == '\\' || c == '"') file += '\\';
      file += c;
    }
  }
  file += "\"\n";
}

/// True if the CA file is on this machine, and the program runs on another.
bool sends_authorities(const Settings& settings, const std::optional<std::string>& ca) {
  return settings.tls && settings.tls->verify && settings.via && !ca;
}

/// A section that no client reads, with the certificates of the CA file and nothing else of it. OpenSSL skips the lines
/// around certificates, so the option file is its own CA file.
std::string section_of_authorities(const TlsOptions& tls) {
  std::string section = "[opshost-ca]\n";
  std::ifstream file(trusted_certificates(tls));
  bool inside = false;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("-----BEGIN CERTIFICATE-----")) inside = true;
    if (inside && (line.starts_with("-----") || line.find_first_of(" [!") == std::string::npos)) section += line + "\n";
    if (line.starts_with("-----END")) inside = false;
  }
  return section;
}

/// The lines of a client certificate or its key, as comments that dump/client.lua copies to descriptor 6. Without the
/// prefix, the certificates would count as trusted.
std::string identity_lines(const std::string& path) {
  std::ifstream file(path);
  if (!file) {
    throw Error("mysql.tls",
                "the client certificate or key " + describe(Value(path)) + " cannot be read: " + errno_text(errno));
  }
  std::string lines;
  for (std::string line; std::getline(file, line);) lines += "#identity " + line + "\n";
  return lines;
}

void add_identity(std::string& file, const Settings& settings) {
  const TlsOptions& tls = *settings.tls;
  if (!tls.cert || !tls.key) return;
  add(file, "ssl-cert", settings.via ? "/dev/fd/6" : *tls.cert);
  add(file, "ssl-key", settings.via ? "/dev/fd/6" : *tls.key);
  if (!settings.via) return;
  file += identity_lines(*tls.cert);
  if (*tls.key != *tls.cert) file += identity_lines(*tls.key);
}

void add_tls(std::string& file, const Settings& settings, const std::optional<std::string>& ca) {
  const TlsOptions& tls = *settings.tls;
  add_identity(file, settings);
  if (!tls.verify && !ca) {
    // MariaDB's clients cannot insist on unverified TLS: dump/client.lua checks first that the server offers it.
    file += "loose-ssl-mode=REQUIRED\n[client-mariadb]\nssl\ndisable-ssl-verify-server-cert\n";
    return;
  }
  add(file, "ssl-ca", ca ? *ca : settings.via ? "/dev/fd/9" : trusted_certificates(tls));
  // Each client reads only the options it knows. MariaDB's clients always check the server's name too, or may continue
  // unencrypted.
  const bool checks_name = tls.verify && tls.verify_identity;
  file += checks_name ? "loose-ssl-mode=VERIFY_IDENTITY\n" : "loose-ssl-mode=VERIFY_CA\n";
  file += "[client-mariadb]\nssl-verify-server-cert\n";
  if (!checks_name) return;
  // For dump/tls_relay.lua. The clients can only compare the certificate with the host that they connect to.
  const std::string name = tls.server_name.value_or(settings.host);
  file += "[opshost-relay]\n";
  add(file, "server-name", name);
  if (name != settings.host) file += "always\n";
}

}  // namespace

std::vector<std::string> client_arguments(const Settings& settings) {
  if (settings.socket.empty()) {
    return {"--protocol=tcp", "--host=" + settings.host, "--port=" + std::to_string(settings.port),
            "--user=" + settings.user};
  }
  // With a socket alone, a client would connect to the host in MYSQL_HOST.
  return {"--protocol=socket", "--host=localhost", "--socket=" + settings.socket, "--user=" + settings.user};
}

std::string client_options(const Settings& settings, const std::optional<std::string>& ca) {
  std::string file = "[client]\n";
  add(file, "password", settings.password.reveal());
  if (settings.get_server_public_key) file += "loose-get-server-public-key\n";
  if (settings.tls) {
    add_tls(file, settings, ca);
  } else {
    // Since 11.4 MariaDB's clients refuse a server without TLS unless this option is set.
    file += "[client-mariadb]\ndisable-ssl-verify-server-cert\n";
    if (settings.prefers_tls) file += "ssl\n";  // the default only since 10.10
  }
  (void)plain_password(file, "the options of " + settings.target());
  return sends_authorities(settings, ca) ? file + section_of_authorities(*settings.tls) : file;
}

}  // namespace opshost::mysql
