#pragma once
// The features of this build's libssh2.
#include <string>
#include <vector>

namespace opshost::ssh {

/// True if libssh2 supports rsa-sha2-256 and -512 for host keys and signatures (since 1.11). OpenSSH servers since 8.8
/// accept no other RSA signatures.
bool has_rsa_sha2();
/// "libssh2 1.10.0"
std::string library_name();
/// Types of host keys to request from a server, best first: the known ones. If none is known, all that libssh2 can
/// verify.
std::string host_key_preference(const std::vector<std::string>& known_types);

}  // namespace opshost::ssh
