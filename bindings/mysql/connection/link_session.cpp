// The settings that each new connection gets, except a plain one.
#include "bindings/mysql/connection/connector.hpp"
#include "bindings/mysql/connection/link.hpp"
#include "bindings/mysql/errors.hpp"

namespace opshost::mysql {

namespace {

/// The collation that the server gave this session; empty: the default of the character set applies.
std::string collation_by_server(sql::Statement& statement) {
  // The library requests this one at login, also where it is not the server's default (MySQL 8).
  const std::string requested = "utf8mb4_general_ci";
  if (!statement.execute("SELECT @@collation_connection, @@init_connect")) return {};
  const std::unique_ptr<sql::ResultSet> answer(statement.getResultSet());
  std::string collation;
  while (answer->next()) {
    collation = answer->getString(1).asStdString();
    const bool is_named = syntax::upper(answer->getString(2).asStdString()).contains(syntax::upper(requested));
    if (collation == requested && !is_named) collation.clear();
  }
  return collation;
}

}  // namespace

// The character set of the login is only a request: init_connect and skip-character-set-client-handshake override it.
// A collation that they choose for our character set is kept, because the site's tables have it too.
void Link::set_charset() {
  std::string collation;
  try {
    collation = collation_by_server(*statement_);
  } catch (const sql::SQLException& failure) {
    // Distributed front ends may lack these variables.
    if (is_lost(failure)) fail(failure, "SELECT @@collation_connection", false);
  }
  const std::string& charset = settings_.charset;
  const bool matches = collation.starts_with(charset + "_") || (charset == "utf8" && collation.starts_with("utf8mb3_"));
  // MariaDB's old_mode decides what "utf8" means, so the collation's own prefix names the character set.
  run("SET NAMES " + (matches ? collation.substr(0, collation.find('_')) + " COLLATE " + collation : charset));
}

void Link::set_session_defaults() {
  set_charset();
  // The Connector sets REPEATABLE READ, whatever the server's default is.
  try {
    statement_->execute("SET SESSION tx_isolation = DEFAULT");
  } catch (const sql::SQLException&) {
    run("SET SESSION transaction_isolation = DEFAULT");  // the only name known to MySQL 8 and MariaDB 11.1
  }
}

}  // namespace opshost::mysql
