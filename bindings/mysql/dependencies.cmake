# Connector/C++ has no pkg-config file; it sits on MariaDB's client library.
find_path(mysqlcppconn_INCLUDE_DIR mysql_driver.h REQUIRED)
find_library(mysqlcppconn_LIBRARY mysqlcppconn REQUIRED)
opshost_package(mariadb libmariadb)
# The binding gets the connection's handle through a login plugin of libmariadb. A Connector that uses Oracle's client
# library would link without an error, and every login would fail. A static Connector uses the library that we link.
if(NOT mysqlcppconn_LIBRARY MATCHES "\\.a$")
  execute_process(COMMAND "${CMAKE_READELF}" --dynamic "${mysqlcppconn_LIBRARY}" OUTPUT_VARIABLE connector_needs
    COMMAND_ERROR_IS_FATAL ANY)
  if(NOT connector_needs MATCHES "\\[libmariadb\\.so")
    message(FATAL_ERROR "${mysqlcppconn_LIBRARY} does not use libmariadb. opshost needs MySQL Connector/C++ 1.1 built "
      "against libmariadb, as Debian's libmysqlcppconn-dev is. Set -Dmysqlcppconn_LIBRARY to such a library, or build in "
      "a container: see docs/start/install.md.")
  endif()
endif()
opshost_package(libssl libssl)
opshost_package(libsodium libsodium)
target_include_directories(binding_mysql SYSTEM PRIVATE ${mysqlcppconn_INCLUDE_DIR})
target_link_libraries(binding_mysql PRIVATE ${mysqlcppconn_LIBRARY} opshost::mariadb opshost::libssl opshost::openssl
  opshost::libsodium)
