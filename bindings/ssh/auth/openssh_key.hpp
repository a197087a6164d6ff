#pragma once
// Parses OpenSSH's own format of private keys ("openssh-key-v1").
#include <optional>
#include <string>
#include <string_view>

namespace opshost::ssh {

bool is_openssh_key(std::string_view text);
/// Returns the decrypted fields, starting with the key's type. Throws Error("ssh.key") like PrivateKey::parse.
std::string open_openssh_key(std::string_view text, const std::optional<std::string>& passphrase);
/// The public key, which is never encrypted. Throws Error("ssh.key") for a damaged file.
std::string public_half_of_openssh_key(std::string_view text);

}  // namespace opshost::ssh
