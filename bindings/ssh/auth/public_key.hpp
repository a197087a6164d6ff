#pragma once
// Reads public keys and certificates, also for private keys that cannot be opened.
#include <optional>
#include <string>
#include <string_view>

#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

/// From a line of a .pub file: "ssh-ed25519 AAAA... comment". Empty: invalid.
std::string public_key_of_line(std::string_view text);
/// The public key in a file of OpenSSH's private format; needs no passphrase. Empty: another format.
std::string public_key_of_private(std::string_view text);

/// True for "ssh-ed25519-cert-v01@openssh.com".
bool is_certificate_type(std::string_view type);
/// True for "sk-ssh-ed25519@openssh.com" and its certificates: a FIDO token signs for them.
bool is_fido_type(std::string_view type);
inline constexpr std::string_view kCertificateSuffix = "-cert-v01@openssh.com";
/// The name of a type or an algorithm without kCertificateSuffix.
std::string_view plain_type(std::string_view type);
/// Reads the start of a certificate, up to the end of its key. Returns that key; empty: no certificate of an ed25519,
/// ecdsa or RSA key.
std::string read_certified_key(WireReader& certificate);
/// The key in a certificate, or the key itself.
std::string plain_key(std::string_view public_key);

/// Why libssh2 cannot log in with this type of key, even if an agent signs: "libssh2 1.10.0 has no FIDO keys". Empty:
/// it can.
std::string why_not_possible(std::string_view type);

}  // namespace opshost::ssh
