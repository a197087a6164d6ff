#pragma once
// A private key and its signatures. opshost decrypts it once, on a thread. libssh2 could read the file itself, but
// would decrypt it on the loop, twice per login: 107 ms each time.
#include <memory>
#include <optional>
#include <string>
#include <string_view>

typedef struct evp_pkey_st EVP_PKEY;  // NOLINT(modernize-use-using): as OpenSSL declares it

namespace opshost::ssh {

class PrivateKey {
 public:
  /// Parses OpenSSH's format and PEM (PKCS#1, SEC 1, PKCS#8). Decrypting may take 100 ms: never call it on the loop.
  /// Throws Error("ssh.key"); the caller adds the file's name to the message. The detail's `reason` is
  /// "passphrase_needed", "passphrase_wrong", "unsupported" or "damaged".
  static std::shared_ptr<const PrivateKey> parse(std::string_view text, const std::optional<std::string>& passphrase);

  /// In the format of the SSH protocol.
  [[nodiscard]] const std::string& public_key() const { return public_key_; }
  /// "ssh-ed25519"
  [[nodiscard]] const std::string& type() const { return type_; }
  /// Returns a signature without the algorithm's name. For RSA keys `algorithm` selects the hash. Throws
  /// Error("ssh.key").
  [[nodiscard]] std::string sign(std::string_view data, std::string_view algorithm) const;

  PrivateKey(std::shared_ptr<EVP_PKEY> key, std::string public_key);

 private:
  std::shared_ptr<EVP_PKEY> key_;
  std::string public_key_;
  std::string type_;
};

/// True if `signature`, with its algorithm's name, is the public key's signature of `data`. Never for SHA-1.
bool is_signed_by(std::string_view public_key, std::string_view data, std::string_view signature);

}  // namespace opshost::ssh
