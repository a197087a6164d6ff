#pragma once
// The cipher "AES256" of ansible-vault. stdlib/internal/inventory/vault.lua reads the format around it.
#include <optional>
#include <string>

#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::data::inventory {

/// The text with its PKCS #7 padding; nullopt: the password is wrong, or the data was altered.
std::optional<std::string> decrypt_vault(const Secret& password, const std::string& salt, const std::string& mac,
                                         const std::string& ciphertext);

}  // namespace opshost::data::inventory
