#pragma once
// Login methods that the client library would load as shared objects. A static binary cannot load them, so they are
// built in.
#include <span>

#include "bindings/mysql/connection/client_plugin.hpp"

namespace opshost::mysql {

/// From MySQL: caching_sha2_password, sha256_password, mysql_clear_password; from MariaDB: dialog (PAM),
/// client_ed25519, parsec. The first four may have to send the password itself. They do so only over TLS or a Unix
/// socket; the first two also encrypted with the server's RSA key.
std::span<AuthenticationPlugin> authentication_methods();

}  // namespace opshost::mysql
