#pragma once
// The features of this build's libssh2.
#include <string>
#include <vector>

namespace opshost::ssh {

/// True if libssh2 itself supports rsa-sha2-256 and -512 (since 1.11). Without that it cannot check the RSA host key of
/// an OpenSSH server since 8.8. Logins with RSA keys work either way: see KeyRequest.
bool has_rsa_sha2();
/// "libssh2 1.10.0"
std::string library_name();
/// For `opshost version --libs`: the version, and what this build cannot do with it.
std::string library_version_and_limits();
/// Types of host keys to request from a server, best first: the known ones. If none is known, all that libssh2 can
/// verify.
std::string host_key_preference(const std::vector<std::string>& known_types);

}  // namespace opshost::ssh
