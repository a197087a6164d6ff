#pragma once
// Types of the client library, for the few files that use it directly. Debian's headers refer to some that the package
// lacks, so these structures are declared here. Their binary layout is fixed.
#include <cstdarg>
#include <cstddef>

// clang-format off
// The order matters: ma_pvio.h uses types of mysql.h.
#include <mysql.h>
#include <ma_pvio.h>
#include <mysql/plugin_auth.h>
// clang-format on

namespace opshost::mysql {

/// st_ma_pvio_tls: `ctls` of a connection with TLS points to it.
struct ConnectionTls {
  void* data;
  MARIADB_PVIO* pvio;
  void* ssl;  ///< OpenSSL's SSL
};

/// st_mysql_client_plugin_AUTHENTICATION.
struct AuthenticationPlugin {
  int type = 2;  ///< MYSQL_CLIENT_AUTHENTICATION_PLUGIN
  unsigned interface_version = 0x0100;
  const char* name = "";
  const char* author = "opshost";
  const char* description = "";
  unsigned version[3] = {1, 0, 0};
  const char* license = "Apache-2.0";
  void* mysql_api = nullptr;
  int (*init)(char*, std::size_t, int, va_list) = nullptr;
  int (*deinit)() = nullptr;
  int (*options)(const char*, const void*) = nullptr;
  int (*authenticate)(MYSQL_PLUGIN_VIO*, MYSQL*) = nullptr;
  int (*hash_password)(MYSQL*, unsigned char*, std::size_t*) = nullptr;
};

/// Sets the error message of the connection. Returns the plugin's result code for an error.
int refuse_handshake(MYSQL* mysql, const char* message);

}  // namespace opshost::mysql
