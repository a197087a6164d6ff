#include "bindings/data/inventory/vault.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <memory>
#include <vector>

#include "host/runtime/base/error.hpp"

namespace opshost::data::inventory {

std::optional<std::string> decrypt_vault(const Secret& password, const std::string& salt, const std::string& mac,
                                         const std::string& ciphertext) {
  constexpr int kRounds = 10'000;
  constexpr std::size_t kKey = 32;
  const auto check = [](bool is_fine) {
    if (!is_fine) throw Error("inventory.vault", "OpenSSL cannot decrypt with PBKDF2, HMAC-SHA256 and AES-256-CTR");
  };
  const auto& word = password.reveal();
  const std::vector<unsigned char> salt_bytes(salt.begin(), salt.end());
  std::vector<unsigned char> text(ciphertext.begin(), ciphertext.end());
  // The cipher's key, the HMAC's key, and the counter's first block.
  std::array<unsigned char, (2 * kKey) + 16> keys{};
  check(PKCS5_PBKDF2_HMAC(word.data(), static_cast<int>(word.size()), salt_bytes.data(), static_cast<int>(salt.size()),
                          kRounds, EVP_sha256(), keys.size(), keys.data()) == 1);
  std::array<unsigned char, kKey> expected{};
  check(HMAC(EVP_sha256(), &keys[kKey], kKey, text.data(), text.size(), expected.data(), nullptr) != nullptr);
  if (mac.size() != kKey || CRYPTO_memcmp(mac.data(), expected.data(), kKey) != 0) return std::nullopt;
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int length = 0;
  check(cipher && EVP_DecryptInit_ex(cipher.get(), EVP_aes_256_ctr(), nullptr, keys.data(), &keys[2 * kKey]) == 1 &&
        EVP_DecryptUpdate(cipher.get(), text.data(), &length, text.data(), static_cast<int>(text.size())) == 1);
  return std::string(text.begin(), text.end());
}

}  // namespace opshost::data::inventory
