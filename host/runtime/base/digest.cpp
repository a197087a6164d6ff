#include "host/runtime/base/digest.hpp"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <zlib.h>

#include <array>
#include <boost/algorithm/hex.hpp>
#include <cerrno>
#include <iterator>
#include <vector>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost {

namespace {

constexpr std::size_t kCrcStride = 8;
using CrcTables = std::array<std::array<std::uint32_t, 256>, kCrcStride>;

/// For "slicing by 8": table n has the CRC of a byte that n zero bytes follow.
constexpr CrcTables crc_tables() {
  CrcTables tables{};
  for (std::uint32_t i = 0; i < tables[0].size(); ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82F63B78U : 0U);
    tables[0][i] = crc;
  }
  for (std::size_t n = 1; n < tables.size(); ++n) {
    for (std::size_t i = 0; i < tables[n].size(); ++i) {
      tables[n][i] = (tables[n - 1][i] >> 8U) ^ tables[0][tables[n - 1][i] & 0xFFU];
    }
  }
  return tables;
}

using DigestBuffer = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const unsigned char* unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());  // the libraries' type for bytes
}

std::optional<std::string> digest_if(bool has_worked, const DigestBuffer& digest, std::size_t size) {
  if (has_worked) return std::string(digest.begin(), digest.begin() + static_cast<std::ptrdiff_t>(size));
  ERR_clear_error();
  return std::nullopt;
}

}  // namespace

// Every start hashes its script. The first EVP digest costs more than that whole start, because it reads OpenSSL's
// configuration and registers all algorithms. These deprecated functions need no preparation, and cannot fail.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Sha256::Sha256() { SHA256_Init(&context_); }

Sha256& Sha256::add(std::string_view bytes) {
  SHA256_Update(&context_, bytes.data(), bytes.size());
  return *this;
}

std::string Sha256::bytes() const {
  SHA256_CTX last = context_;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256_Final(digest.data(), &last);
  return {digest.begin(), digest.end()};
}
#pragma GCC diagnostic pop

std::string sha256_hex(std::string_view bytes) { return to_hex(Sha256().add(bytes).bytes()); }

std::optional<std::string> sha256_of_file(const std::string& path) {
  constexpr std::size_t kPiece = std::size_t{256} * 1024;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));  // a pipe must not hold this up
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode)) return std::nullopt;
  Sha256 digest;
  std::vector<char> piece(kPiece);
  for (;;) {
    const auto size = ::read(file.get(), piece.data(), piece.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return std::nullopt;
    if (size == 0) return to_hex(digest.bytes());
    digest.add({piece.data(), static_cast<std::size_t>(size)});
  }
}

std::optional<std::string> digest_bytes(const std::string& algorithm, std::string_view bytes) {
  DigestBuffer digest{};
  std::size_t size = 0;
  const int result =
      EVP_Q_digest(nullptr, algorithm.c_str(), nullptr, bytes.data(), bytes.size(), digest.data(), &size);
  return digest_if(result == 1, digest, size);
}

std::optional<std::string> hmac_bytes(const std::string& algorithm, std::string_view key, std::string_view message) {
  DigestBuffer digest{};
  std::size_t size = 0;
  const auto* result = EVP_Q_mac(nullptr, "HMAC", nullptr, algorithm.c_str(), nullptr, key.data(), key.size(),
                                 unsigned_bytes(message), message.size(), digest.data(), digest.size(), &size);
  return digest_if(result != nullptr, digest, size);
}

std::uint32_t crc32_of(std::string_view bytes) {
  return static_cast<std::uint32_t>(::crc32_z(0, unsigned_bytes(bytes), bytes.size()));
}

// Every line of a journal has this checksum. zlib and OpenSSL have no CRC-32C, and Boost's takes six times as long.
std::uint32_t crc32c(std::string_view bytes) {
  static constexpr auto kTables = crc_tables();
  std::uint32_t crc = 0xFFFFFFFFU;
  for (; bytes.size() >= kCrcStride; bytes.remove_prefix(kCrcStride)) {
    const auto term = [bytes, before = std::uint64_t{crc}](std::size_t i) {
      return kTables[kCrcStride - 1 - i][(static_cast<unsigned char>(bytes[i]) ^ (before >> (8 * i))) & 0xFFU];
    };
    crc = term(0) ^ term(1) ^ term(2) ^ term(3) ^ term(4) ^ term(5) ^ term(6) ^ term(7);
  }
  for (const char byte : bytes) crc = kTables[0][(crc ^ static_cast<unsigned char>(byte)) & 0xFFU] ^ (crc >> 8U);
  return ~crc;
}

std::string to_hex(std::string_view bytes) {
  std::string digits(bytes.size() * 2, '0');
  boost::algorithm::hex_lower(bytes.begin(), bytes.end(), digits.begin());
  return digits;
}

std::string from_hex(std::string_view digits) {
  std::string bytes;
  try {
    boost::algorithm::unhex(digits.begin(), digits.end(), std::back_inserter(bytes));
  } catch (const boost::algorithm::hex_decode_error&) {
    return {};
  }
  return bytes;
}

}  // namespace opshost
