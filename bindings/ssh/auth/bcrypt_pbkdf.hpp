#pragma once
// bcrypt_pbkdf: derives the key of a cipher from a passphrase, as OpenSSH does.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace opshost::ssh {

/// Returns `size` bytes. Slow on purpose: 16 rounds take about 50 ms. Throws std::invalid_argument for an empty
/// argument.
std::string bcrypt_pbkdf(std::string_view passphrase, std::string_view salt, std::uint32_t rounds, std::size_t size);

}  // namespace opshost::ssh
