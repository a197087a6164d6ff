#pragma once
// Blowfish with bcrypt's expensive key schedule, for bcrypt_pbkdf. OpenSSL has the cipher, but not this schedule.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace opshost::ssh {

inline constexpr std::size_t kBlowfishRounds = 16;
inline constexpr std::size_t kBlowfishBoxes = 4 * 256;
inline constexpr std::size_t kBlowfishWords = kBlowfishRounds + 2 + kBlowfishBoxes;

/// The first 1042 words of the fraction of pi, the initial state of the cipher.
extern const std::array<std::uint32_t, kBlowfishWords> kFractionOfPi;

class Blowfish {
 public:
  Blowfish() : words_(kFractionOfPi) {}

  /// Mixes the key into the state, and the salt if there is one.
  void expand(std::string_view key, std::string_view salt = {});
  void encrypt(std::uint32_t& left, std::uint32_t& right) const;

 private:
  [[nodiscard]] std::uint32_t round(std::uint32_t half) const;

  std::array<std::uint32_t, kBlowfishWords> words_;
};

}  // namespace opshost::ssh
