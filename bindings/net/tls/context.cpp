// Loads certificates and keys from files and texts.
#include "bindings/net/tls/context.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/ssl/error.hpp>
#include <cerrno>
#include <cstdlib>
#include <utility>
#include <vector>

#include "bindings/net/tls/texts.hpp"
#include "host/runtime/base/os/home.hpp"
#include "host/runtime/fiber/blocking.hpp"

namespace opshost::net {

namespace {

/// Files of trusted authorities: Debian and Alpine, Fedora and RHEL, SUSE, old RHEL, Alpine without its bundle.
constexpr std::array<const char*, 5> kBundles = {
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"};

[[noreturn]] void fail(const std::string& message) { throw Error("net.tls_file", message); }

std::string shown(const std::string& path) { return describe(Value(path), 200); }

std::string reason_of(const ErrorCode& error) {
  const char* reason = ERR_reason_error_string(static_cast<unsigned long>(error.value()));
  return reason != nullptr ? reason : error.message();
}

/// For calls that fail only for lack of memory or with a broken configuration of OpenSSL.
void require_setup(bool has_worked) {
  if (has_worked) return;
  const auto error = take_openssl_error();
  throw TlsFailure(TlsProblem::protocol, "OpenSSL cannot set up TLS (" + reason_of(error) + "); check openssl.cnf");
}

/// `what`: "the client key"
void check_file(const std::string& what, const std::string& path) {
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0) fail(what + " " + shown(path) + ": " + errno_text(errno));
  if ((info.st_mode & S_IWOTH) != 0) {
    fail(what + " " + shown(path) + " is world-writable, so it cannot be trusted: chmod o-w it");
  }
  if (access(path.c_str(), R_OK) != 0) fail(what + " " + shown(path) + " is not readable: " + errno_text(errno));
}

std::string system_bundle() {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0') return named;
  std::string searched;
  for (const char* path : kBundles) {
    if (access(path, R_OK) == 0) return path;
    searched += (searched.empty() ? "" : ", ") + std::string(path);
  }
  fail("this machine has no list of certificate authorities (looked for " + searched +
       "): install ca-certificates, or give a CA file");
}

void load_authorities(SSL_CTX* context, const std::string& given) {
  const std::string path = given.empty() ? system_bundle() : in_home(given);
  check_file("the CA file", path);
  // Trusts every certificate in the file, also an intermediate authority without its root, like Go and curl.
  require_setup(X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN) == 1);
  if (SSL_CTX_load_verify_locations(context, path.c_str(), nullptr) == 1) return;
  const auto error = take_openssl_error();
  fail("the CA file " + shown(path) + " holds no certificate in PEM form (" + reason_of(error) + ")");
}

/// Prevents a prompt on the terminal: an encrypted key is refused instead.
int no_passphrase(char*, int, int, void* asked) {
  *static_cast<bool*>(asked) = true;
  return 0;
}

void load_own_certificate(SSL_CTX* context, const TlsFiles& files) {
  const std::string certificate = in_home(files.certificate);
  const std::string key = files.key.empty() ? certificate : in_home(files.key);
  check_file("the client certificate", certificate);
  check_file("the client key", key);
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    const auto error = take_openssl_error();
    fail("the client certificate " + shown(files.certificate) + " is not a PEM certificate (" + reason_of(error) + ")");
  }
  bool encrypted = false;
  SSL_CTX_set_default_passwd_cb(context, no_passphrase);
  SSL_CTX_set_default_passwd_cb_userdata(context, &encrypted);
  const bool loaded = SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (loaded) return;
  const auto error = take_openssl_error();
  if (encrypted) fail("the client key " + shown(key) + " is encrypted: give one without a passphrase, mode 0600");
  if (ERR_GET_REASON(static_cast<unsigned long>(error.value())) == X509_R_KEY_VALUES_MISMATCH) {
    fail("the client key " + shown(key) + " is not the key of the certificate " + shown(files.certificate));
  }
  fail("the client key " + shown(key) + " is not a PEM private key (" + reason_of(error) + ")");
}

std::shared_ptr<TlsContext::Native> new_context(bool verify) {
  auto native = std::make_shared<TlsContext::Native>();
  native->context.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* context = native->context.get();
  require_setup(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1);
  SSL_CTX_set_mode(context,
                   SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify(context, verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  return native;
}

std::shared_ptr<const TlsContext> load_now(const TlsFiles& files) {
  auto native = new_context(files.verify);
  if (files.verify) load_authorities(native->context.get(), files.ca);
  if (!files.certificate.empty()) load_own_certificate(native->context.get(), files);
  return std::make_shared<TlsContext>(files, std::move(native));
}

// Texts ---------------------------------------------------------------------------------------------------------------

BioPointer reader_of(const std::string& text) {
  BioPointer reader(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  require_setup(reader != nullptr);
  return reader;
}

/// Calls `each` for every certificate of the text. Returns their number.
template <class Each>
int for_each_certificate(const std::string& text, Each each) {
  const auto reader = reader_of(text);
  int count = 0;
  bool ignored = false;
  // NOLINTNEXTLINE(misc-const-correctness): it is moved, which the check misses where `each` only reads it
  while (X509Pointer certificate{PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, &ignored)}) {
    each(std::move(certificate));
    ++count;
  }
  ERR_clear_error();
  return count;
}

void take_authorities(SSL_CTX* context, const TlsTexts& texts) {
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  require_setup(X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1);  // as in load_authorities
  const int count = for_each_certificate(texts.ca, [store](const X509Pointer& authority) {
    require_setup(X509_STORE_add_cert(store, authority.get()) == 1);
  });
  if (count == 0) fail("the authority's certificate in " + texts.ca_from + " is not a PEM certificate");
}

void take_own_certificate(SSL_CTX* context, const TlsTexts& texts) {
  std::vector<X509Pointer> chain;
  for_each_certificate(texts.certificate,
                       [&chain](X509Pointer certificate) { chain.push_back(std::move(certificate)); });
  if (chain.empty()) fail("the client certificate " + texts.certificate_from + " is not a PEM certificate");
  if (SSL_CTX_use_certificate(context, chain.front().get()) != 1) {
    const auto error = take_openssl_error();
    fail("the client certificate " + texts.certificate_from + " cannot be used (" + reason_of(error) + ")");
  }
  for (std::size_t i = 1; i < chain.size(); ++i) {
    if (SSL_CTX_add1_chain_cert(context, chain[i].get()) == 1) continue;
    const auto error = take_openssl_error();
    fail("the chain of the client certificate " + texts.certificate_from + " cannot be used (" + reason_of(error) +
         ")");
  }
  bool encrypted = false;
  const auto reader = reader_of(texts.key.reveal());
  const PrivateKeyPointer key(PEM_read_bio_PrivateKey(reader.get(), nullptr, no_passphrase, &encrypted));
  if (key && SSL_CTX_use_PrivateKey(context, key.get()) == 1) return;
  const auto error = take_openssl_error();
  const std::string which = "the key of the client certificate " + texts.certificate_from;
  if (encrypted) fail(which + " is encrypted: give one without a passphrase");
  if (key) fail(which + " is not the key of that certificate");
  fail(which + " is not a PEM private key (" + reason_of(error) + ")");
}

std::shared_ptr<const TlsContext> take_now(const TlsTexts& texts) {
  auto native = new_context(texts.verify);
  if (texts.verify && texts.ca.empty()) load_authorities(native->context.get(), {});
  if (texts.verify && !texts.ca.empty()) take_authorities(native->context.get(), texts);
  if (!texts.certificate.empty()) take_own_certificate(native->context.get(), texts);
  // For messages about the connection.
  TlsFiles names{.ca = texts.ca.empty() ? std::string() : texts.ca_from, .verify = texts.verify};
  if (!texts.certificate.empty()) names.certificate = texts.certificate_from;
  return std::make_shared<TlsContext>(std::move(names), std::move(native));
}

}  // namespace

TlsContext::TlsContext(TlsFiles files, std::shared_ptr<Native> native)
    : files_(std::move(files)), native_(std::move(native)) {}

Awaitable<std::shared_ptr<const TlsContext>> TlsContext::load(Call& call, TlsFiles files) {
  auto work = [files = std::move(files)] { return load_now(files); };
  co_return co_await call.blocking().run_file_work(call, std::move(work));
}

Awaitable<std::shared_ptr<const TlsContext>> load_tls_texts(Call& call, TlsTexts texts) {
  auto work = [texts = std::move(texts)] { return take_now(texts); };
  co_return co_await call.blocking().run_file_work(call, std::move(work));
}

ErrorCode take_openssl_error() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  return {static_cast<int>(code), asio::error::get_ssl_category()};
}

}  // namespace opshost::net
