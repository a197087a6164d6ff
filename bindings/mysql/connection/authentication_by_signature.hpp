#pragma once
// MariaDB's login methods that sign a server nonce with Ed25519 (RFC 8032). The password is never sent, so they work on
// any connection, like the native method. Without TLS an eavesdropper can still guess passwords offline, and a man in
// the middle can log in with the signature. Both functions return a plugin's result code.
#include "bindings/mysql/connection/client_plugin.hpp"

namespace opshost::mysql {

/// The server plugin `ed25519`, since MariaDB 10.1.22. The key is the password itself, of any length.
int sign_with_password(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql);

/// The method `parsec`, since MariaDB 11.6. The key is derived from the password and the user's salt with PBKDF2.
int sign_with_derived_key(MYSQL_PLUGIN_VIO* vio, MYSQL* mysql);

}  // namespace opshost::mysql
