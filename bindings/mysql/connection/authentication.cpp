#include "bindings/mysql/connection/authentication.hpp"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <array>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/mysql/connection/authentication_by_signature.hpp"
#include "bindings/mysql/connection/handshake.hpp"
#include "host/runtime/base/digest.hpp"

namespace opshost::mysql {

namespace {

constexpr std::size_t kScrambleLength = 20;
constexpr std::size_t kDigestLength = 32;
using Digest = std::array<unsigned char, kDigestLength>;
using Scramble = std::array<unsigned char, kScrambleLength>;

template <class T, void (*Free)(T*)>
struct Freed {
  void operator()(T* object) const { Free(object); }
};
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY, EVP_PKEY_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, Freed<EVP_PKEY_CTX, EVP_PKEY_CTX_free>>;

std::string_view bytes(const unsigned char* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};  // the same bytes, as text
}

/// Reads the server's nonce: 20 bytes and a NUL. False: the server sent something else.
bool read_scramble(MYSQL_PLUGIN_VIO* vio, Scramble& scramble) {
  unsigned char* packet = nullptr;
  const int size = vio->read_packet(vio, &packet);
  if (size != static_cast<int>(kScrambleLength) + 1) return false;
  std::memcpy(scramble.data(), packet, kScrambleLength);
  return true;
}

/// SHA256(password) xor SHA256(SHA256(SHA256(password)) + nonce).
Digest fast_answer(std::string_view password, const Scramble& scramble) {
  const std::string once = Sha256().add(password).bytes();
  const std::string twice = Sha256().add(once).bytes();
  const std::string mask = Sha256().add(twice).add(bytes(scramble.data(), scramble.size())).bytes();
  Digest answer{};
  for (std::size_t i = 0; i < answer.size(); ++i) answer[i] = static_cast<unsigned char>(once[i] ^ mask[i]);
  return answer;
}

bool has_tls(const MYSQL* mysql) { return mysql->net.pvio->ctls != nullptr; }

/// True if nobody can eavesdrop: TLS, or a Unix socket of the server itself. Behind `via` a Unix socket may lead on
/// over a network, so the socket alone proves nothing.
bool is_private(const MYSQL* mysql) { return has_tls(mysql) || opens_on_private_connection(); }

std::vector<unsigned char> encrypt(EVP_PKEY* key, const std::vector<unsigned char>& text) {
  const KeyContext context(EVP_PKEY_CTX_new(key, nullptr));
  std::size_t size = 0;
  if (!context || EVP_PKEY_encrypt_init(context.get()) <= 0 ||
      EVP_PKEY_CTX_set_rsa_padding(context.get(), RSA_PKCS1_OAEP_PADDING) <= 0 ||
      EVP_PKEY_encrypt(context.get(), nullptr, &size, text.data(), text.size()) <= 0) {
    return {};
  }
  std::vector<unsigned char> encrypted(size);
  if (EVP_PKEY_encrypt(context.get(), encrypted.data(), &size, text.data(), text.size()) <= 0) return {};
  encrypted.resize(size);
  return encrypted;
}

int send_whole_password(MYSQL_PLUGIN_VIO* vio, const char* password) {
  const auto size = static_cast<int>(std::strlen(password)) + 1;
  // The interface takes unsigned bytes.
  return vio->write_packet(vio, reinterpret_cast<const unsigned char*>(password), size) == 0 ? CR_OK : CR_ERROR;
}

/// Sends the password encrypted with the server's RSA key, after xor with the nonce. `request` is the byte that asks
/// for the key.
int send_encrypted_password(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql, const Scramble& scramble, unsigned char request) {
  if (!opens_with_any_public_key() && !is_private(mysql)) {
    return refuse_handshake(mysql,
                            "the server asks for the password, and the connection is not encrypted; use TLS, or set "
                            "get_server_public_key if the network is trusted");
  }
  unsigned char* packet = nullptr;
  if (vio->write_packet(vio, &request, 1) != 0) return CR_ERROR;
  const int size = vio->read_packet(vio, &packet);
  if (size <= 0) return refuse_handshake(mysql, "the server did not send its RSA key; use TLS");
  // The packet with the key may begin with a marker byte.
  const unsigned char* begin = *packet == 1 ? packet + 1 : packet;
  BIO* text = BIO_new_mem_buf(begin, size - static_cast<int>(begin - packet));
  const Key key(text == nullptr ? nullptr : PEM_read_bio_PUBKEY(text, nullptr, nullptr, nullptr));
  BIO_free(text);
  if (!key) return refuse_handshake(mysql, "the server's RSA key cannot be read; use TLS");

  const char* password = mysql->passwd;
  std::vector<unsigned char> secret(password, password + std::strlen(password) + 1);
  for (std::size_t i = 0; i < secret.size(); ++i) secret[i] ^= scramble[i % kScrambleLength];
  const auto encrypted = encrypt(key.get(), secret);
  if (encrypted.empty()) return refuse_handshake(mysql, "the password could not be encrypted; use TLS");
  return vio->write_packet(vio, encrypted.data(), static_cast<int>(encrypted.size())) == 0 ? CR_OK : CR_ERROR;
}

bool has_password(const MYSQL* mysql) { return mysql->passwd != nullptr && *mysql->passwd != '\0'; }

int send_empty(MYSQL_PLUGIN_VIO* vio) {
  const unsigned char nothing = 0;
  return vio->write_packet(vio, &nothing, 0) == 0 ? CR_OK : CR_ERROR;
}

int caching_sha2(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql) {
  constexpr unsigned char kKnown = 3;
  constexpr unsigned char kNeedsPassword = 4;
  constexpr unsigned char kRequestKey = 2;
  Scramble scramble{};
  if (!read_scramble(vio, scramble)) return CR_ERROR;
  if (!has_password(mysql)) return send_empty(vio);

  const auto answer = fast_answer(mysql->passwd, scramble);
  if (vio->write_packet(vio, answer.data(), static_cast<int>(answer.size())) != 0) return CR_ERROR;
  unsigned char* packet = nullptr;
  const int size = vio->read_packet(vio, &packet);
  if (size <= 0) return CR_ERROR;
  // Some servers put a "more data" byte before the verdict.
  const unsigned char verdict = size == 2 && packet[0] == 1 ? packet[1] : packet[0];
  if (size > 2) return CR_OK_HANDSHAKE_COMPLETE;
  if (verdict == kKnown) return CR_OK;
  if (verdict != kNeedsPassword) return CR_ERROR;
  if (is_private(mysql)) return send_whole_password(vio, mysql->passwd);
  return send_encrypted_password(vio, mysql, scramble, kRequestKey);
}

int sha256_method(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql) {
  constexpr unsigned char kRequestKey = 1;
  Scramble scramble{};
  if (!read_scramble(vio, scramble)) return CR_ERROR;
  if (!has_password(mysql)) return send_whole_password(vio, "");
  // Unlike caching_sha2_password, this method expects an encrypted password on a Unix socket too.
  if (has_tls(mysql)) return send_whole_password(vio, mysql->passwd);
  return send_encrypted_password(vio, mysql, scramble, kRequestKey);
}

int send_plain_password(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql) {
  if (!is_private(mysql)) {
    return refuse_handshake(
        mysql, "the server asks for the password in plain text, which opshost sends over TLS or a Unix socket only");
  }
  if (!admit_cleartext_password()) {
    return refuse_handshake(mysql,
                            "the server asks for the password in plain text, and its certificate was not verified; set "
                            "`tls`, or ssl-ca in the option file");
  }
  return send_whole_password(vio, mysql->passwd == nullptr ? "" : mysql->passwd);
}

/// Answers the questions of PAM on the server: one packet each, first the kind, then the text. The password answers the
/// first question that asks for a password or has no text. All other questions fail: nobody is there to answer.
int answer_pam(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql) {
  constexpr int kPassword = 2;  // question kind; the lowest bit means that more questions may follow
  for (bool answered = false;; answered = true) {
    unsigned char* packet = nullptr;
    const int size = vio->read_packet(vio, &packet);
    if (size < 0) return CR_ERROR;
    const auto question = bytes(packet, static_cast<std::size_t>(size));
    // Not a question: the server's verdict, or its request for another method.
    if (question.starts_with('\0') || question.starts_with('\xfe')) return CR_OK_HANDSHAKE_COMPLETE;
    if (answered || (!question.empty() && question[0] >> 1 != kPassword)) {
      const auto text =
          "the server's PAM asks for more than a password: " + std::string(question.substr(question.empty() ? 0 : 1));
      return refuse_handshake(mysql, text.c_str());
    }
    const bool is_last = !question.empty() && (question[0] & 1) != 0;
    if (const int sent = send_plain_password(vio, mysql); sent != CR_OK || is_last) return sent;
  }
}

// Static: the library keeps pointers to the methods.
std::array methods = {
    AuthenticationPlugin{.name = "caching_sha2_password",
                         .description = "SHA-256, with the server's cache",
                         .authenticate = caching_sha2},
    AuthenticationPlugin{.name = "sha256_password", .description = "SHA-256", .authenticate = sha256_method},
    AuthenticationPlugin{
        .name = "mysql_clear_password", .description = "The password itself", .authenticate = send_plain_password},
    AuthenticationPlugin{.name = "dialog", .description = "PAM's questions", .authenticate = answer_pam},
    AuthenticationPlugin{
        .name = "client_ed25519", .description = "Ed25519 by the password", .authenticate = sign_with_password},
    AuthenticationPlugin{
        .name = "parsec", .description = "Ed25519 by a key from the password", .authenticate = sign_with_derived_key},
};

}  // namespace

std::span<AuthenticationPlugin> authentication_methods() { return methods; }

}  // namespace opshost::mysql
