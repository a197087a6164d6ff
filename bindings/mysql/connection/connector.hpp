#pragma once
// Includes MySQL Connector/C++; no other file does. Debian's package has single headers, newer releases <mysql/jdbc.h>.
#if __has_include(<mysql/jdbc.h>)
#include <mysql/jdbc.h>
#else
#include <cppconn/exception.h>
#include <cppconn/prepared_statement.h>
#include <cppconn/resultset.h>
#include <cppconn/resultset_metadata.h>
#include <cppconn/statement.h>
#include <mysql_connection.h>
#include <mysql_driver.h>
#endif

namespace opshost::mysql {

/// Returns the started Connector, with our client plugins registered. Also registers the calling thread with the client
/// library, until the thread ends. Every blocking function has to call it first.
sql::Driver& connector();

}  // namespace opshost::mysql
