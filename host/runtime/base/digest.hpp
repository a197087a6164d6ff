#pragma once
#include <openssl/sha.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace opshost {

/// The SHA-256 of bytes that arrive in pieces.
class Sha256 {
 public:
  Sha256();
  Sha256& add(std::string_view bytes);
  [[nodiscard]] std::string bytes() const;

 private:
  SHA256_CTX context_{};
};

/// SHA-256 as lower-case hexadecimal digits.
std::string sha256_hex(std::string_view bytes);
/// The same of a regular file. Blocking. nullopt: it cannot be read.
std::optional<std::string> sha256_of_file(const std::string& path);

/// `algorithm` is OpenSSL's name of a digest, such as "sha1". nullopt: OpenSSL does not offer it, as in FIPS mode.
std::optional<std::string> digest_bytes(const std::string& algorithm, std::string_view bytes);
/// The same for an HMAC (RFC 2104).
std::optional<std::string> hmac_bytes(const std::string& algorithm, std::string_view key, std::string_view message);

/// The CRC-32 of gzip, zip and binary logs.
std::uint32_t crc32_of(std::string_view bytes);
/// CRC-32C (Castagnoli).
std::uint32_t crc32c(std::string_view bytes);

/// Lower-case hexadecimal digits, two a byte.
std::string to_hex(std::string_view bytes);
/// Decodes hexadecimal digits; empty if the text is not hexadecimal.
std::string from_hex(std::string_view digits);

}  // namespace opshost
