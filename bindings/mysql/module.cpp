#include <cppconn/version_info.h>
#include <mysql.h>
#include <sodium/version.h>

#include "bindings/mysql/database.hpp"
#include "bindings/mysql/errors.hpp"
#include "bindings/mysql/lua_rows.hpp"
#include "bindings/mysql/placeholders.hpp"
#include "bindings/mysql/replication.hpp"
#include "bindings/mysql/times.hpp"
#include "bindings/mysql/transaction.hpp"
#include "host/cli/binding.hpp"

namespace opshost::mysql {

namespace {

using namespace lua;

const Raises kConnects{"mysql.unreachable",          "mysql.access", "mysql.unknown_database", "mysql.tls",
                       "mysql.too_many_connections", "mysql.refused"};
const Raises kRuns{"mysql.lost",     "mysql.syntax",      "mysql.unknown_table", "mysql.lock_timeout",
                   "mysql.deadlock", "mysql.interrupted", "mysql.too_large",     "mysql.duplicate_column",
                   "mysql.timeout",  "mysql.statement",   "mysql.unsupported"};
const Raises kChanges{"mysql.duplicate", "mysql.read_only", "mysql.bad_text"};

template <class T>
void declare_query(HandleBuilder<T>& type) {
  type.observe("query", &T::query,
               {{"sql", "one SELECT, SHOW, DESCRIBE, EXPLAIN or WITH ... SELECT"},
                {"values", "one value for each ? in it; a list for `IN (?)`, ops.null for NULL"},
                {"options", "options of the query"}},
               "Query rows; each row is a table with the column names as keys", kConnects, kRuns,
               Raises{"mysql.not_a_query"},
               Returns{"the rows; the list and each row also have `columns`, the column names in order"});
}

template <class T>
void declare_execute(HandleBuilder<T>& type) {
  type.change("execute", &T::execute,
              {{"sql", "one statement"},
               {"values",
                "one value for each ? in it, also in CHANGE MASTER and in every statement on accounts and roles (`DROP "
                "USER ?@?`, `GRANT ALL ON ?.* TO ?`); may be secrets. A list for `IN (?)`, ops.null for NULL"},
               {"options", "options of the statement"}},
              "Execute a statement that changes data", Says{"execute {sql}[ with {values}]"}, kConnects, kRuns,
              kChanges, Reach::anything,
              Checks{[](const std::string& statement, const std::optional<ValueList>& values, const auto&) {
                check_statement(statement);
                std::string expanded = statement;
                values_to_bind(expanded, values);
              }});
}

void declare_database(Module& module) {
  auto database = module.type<Database>("Database", "A MySQL or MariaDB server", &Database::subject);
  declare_query(database);
  declare_execute(database);
  database
      .observe("alive", &Database::alive, {}, "Check whether the server answers", kConnects,
               Returns{"false: the server does not answer"})
      .change("insert_many", &Database::insert_many,
              {{"table", "the table, or database.table"},
               {"rows", "rows as tables with the column names as keys; a missing column becomes NULL"},
               {"options", "options of the insert"}},
              "Insert many rows, in one transaction", Says{"insert rows into {table}"}, kConnects, kRuns, kChanges,
              Reach::anything, Checks{&check_insert})
      .change("script", &Database::script,
              {{"source", "the SQL text, or {file = PATH}"}, {"options", "options of the script"}},
              "Run statements in order, up to the first error; in one transaction if they only change rows",
              Says{"run the SQL script {source}"}, SendsFile{1, "file"}, kConnects,
              Raises{"mysql.script", "mysql.parse", "mysql.bad_text", "mysql.script_file", "mysql.timeout"},
              Reach::anything)
      .observe("open_session", &Database::open_session, {}, "Open a session with a connection of its own", Hidden{},
               Reach::nothing)
      .observe("begin", &Database::begin, {{"planned", "true: nothing is sent"}}, "Begin a transaction", Hidden{},
               Reach::nothing)
      .observe("refuse_plain", &Database::refuse_plain, {{"name", "a function"}},
               "Raise an error if the connection is plain, which lacks that function", Hidden{}, Reach::nothing)
      .observe("database", &Database::database, {}, "The default timeout of the handle, if it has one", Hidden{},
               Reach::nothing)
      .observe("client_arguments", &Database::client_arguments, {},
               "Command-line arguments that connect MySQL's own programs to this server", Hidden{}, Reach::nothing)
      .observe("client_options", &Database::client_options,
               {{"ca", "file of trusted certificates on the machine where the client runs"}},
               "Option file with the password and the TLS options", Hidden{}, Reach::nothing)
      .closes(&Database::close);
}

void declare_session(Module& module) {
  auto session =
      module.type<Session>("Session", "A session with a connection of its own, from session()", &Session::subject);
  declare_query(session);
  declare_execute(session);
  session.observe("in_transaction", &Session::in_transaction, {}, "True if a transaction is open", Hidden{},
                  Reach::nothing);
  session.observe("cancel", &Session::cancel, {}, "End the running statement", Hidden{}, Reach::nothing);
  session.observe("cut", &Session::cut, {}, "Close the socket", Hidden{}, Reach::nothing);
  session.closes(&Session::close);
}

// Statements of a transaction are no separate changes: nothing is applied before the commit.
void declare_transaction(Module& module) {
  auto transaction = module.type<Transaction>(
      "Transaction", "The transaction that transaction() passes to its function", &Transaction::subject);
  declare_query(transaction);
  transaction.observe("execute", &Transaction::execute,
                      {{"sql", "one statement that changes or locks rows"},
                       {"values", "one value for each ? in it; a list for `IN (?)`, ops.null for NULL"},
                       {"options", "options of the statement"}},
                      "Execute a statement; it takes effect when the transaction commits", kRuns, kChanges,
                      Raises{"mysql.not_transactional"}, Reach::nothing);
  transaction.observe("statements", &Transaction::statements, {}, "The executed statements", Hidden{}, Reach::nothing)
      .change("commit", &Transaction::commit, {{"statements", "the executed statements"}}, "Commit",
              Says{"commit the transaction: {statements}"}, Hidden{}, Reach::anything)
      .observe("rollback", &Transaction::rollback, {}, "Roll back", Hidden{}, Reach::nothing)
      .closes(&Transaction::close);
}

void declare_times(Module& module) {
  module.observe(
      "to_epoch", to_epoch, {{"text", "a DATE, DATETIME or TIMESTAMP"}, {"options", "the time zone of the text"}},
      "Convert a date to a number", Returns{"seconds since 1970; nil for 0000-00-00, or if month or day is 0"},
      Example{"local mysql = require \"mysql\"\n"
              "print(mysql.to_epoch(\"2024-02-29 08:00:00\", { utc_offset = \"+08:00\" }))"});
  module.observe("from_epoch", from_epoch, {{"seconds", "since 1970"}, {"options", "the time zone of the text"}},
                 "Convert a number to the text of a DATETIME, as a value for a ?");
  module.observe("to_seconds", to_seconds, {{"text", "a TIME, up to \"838:59:59\"; may be negative"}},
                 "Convert a TIME to seconds");
}

void declare_errors(Module& module) {
  module.error<ServerFailure>("mysql.unreachable", "no connection to the server",
                              "check that the server runs, and check host, port and firewall");
  module.error<ServerFailure>("mysql.access", "the server does not allow this user to do that",
                              "check user and password, or grant the privilege named in the message");
  module.error<ServerFailure>("mysql.unknown_database", "the database does not exist",
                              "check the spelling of the name");
  module.error<ServerFailure>("mysql.unknown_table", "the table does not exist", "check the spelling of the name");
  module.error<ServerFailure>("mysql.tls", "the connection is not encrypted, or the certificate is not the server's",
                              "check the server's certificate, or `ca` and `server_name` in the `tls` option");
  module.error<ServerFailure>("mysql.too_many_connections", "the server accepts no more connections",
                              "wait and retry, or raise max_connections");
  module.error<ServerFailure>("mysql.refused", "the server refused the connection for another reason",
                              "look up err.detail.errno in the server's error reference; the server's log may say "
                              "more. For an admin port of a proxy, or to change an expired password, connect with "
                              "`plain = true`");
  module.error<ServerFailure>("mysql.unsupported",
                              "the server lacks a feature that the call needs; distributed servers often do",
                              "use the alternative named at the end of the message");
  module.error<ServerFailure>(
      "mysql.lost", "the connection was lost while a statement ran",
      "if maybe_applied is true, check whether the statement took effect before you send it again");
  module.error<ServerFailure>("mysql.syntax", "the server reports a syntax error",
                              "fix the SQL near the position in the server's message");
  module.error<ServerFailure>("mysql.lock_timeout", "another transaction held a lock for too long",
                              "retry; if it happens again, find the transaction that holds the lock");
  module.error<ServerFailure>(
      "mysql.deadlock",
      "the server ended this transaction: a deadlock, or another transaction changed a row that it had read",
      "run the whole transaction again");
  module.error<ServerFailure>("mysql.interrupted",
                              "the statement was killed by another session or by a time limit of the server",
                              "check for a KILL by someone else, and check max_statement_time and max_execution_time");
  module.error<ServerFailure>("mysql.duplicate", "a row with this value of a unique key exists already",
                              "update the existing row, or use another value");
  module.error<ServerFailure>("mysql.read_only", "the server or the session is read-only",
                              "send changes to the primary, and use `execute` instead of `query`");
  module.error<ServerFailure>("mysql.too_large", "a statement or a result exceeds a limit",
                              "raise max_allowed_packet, or read and write in parts");
  module.error<ServerFailure>(
      "mysql.bad_text", "text is not valid in its character set",
      "convert the text to the character set of the connection, or connect with the right `charset`");
  module.error<ServerFailure>("mysql.statement", "the server refused the statement for another reason",
                              "look up err.detail.errno in the server's error reference");
  module.error<ScriptFailure>(
      "mysql.script", "a statement of a script failed; the rest of the script was not run",
      "fix the statement; err.detail has its line and how many statements before it stay applied");
  module.error("mysql.parse", "the SQL cannot be parsed reliably",
               "check the quotes, comments and delimiters at the line in the message");
  module.error("mysql.script_file", "a script's file cannot be read",
               "check the path for typos, and the type of file at it");
  module.error("mysql.not_transactional", "this statement would end the transaction that it is part of",
               "execute it outside of transaction()");
  module.error<ScriptFailure>("mysql.timeout",
                              "no answer within `timeout`. A second connection asked the server to end the statement "
                              "(KILL QUERY). If that failed, the message says so, and the statement may still run on "
                              "the server. For a script err.detail has the position",
                              "use a longer `timeout`, or find out what the statement waits for");
  module.error("mysql.not_a_query", "`query` accepts only one statement that reads",
               "use `execute` for changes; send several statements one at a time");
  module.error("mysql.needs_session",
               "the statement depends on one connection, but each call of a Database may use another one",
               "send the statements that belong together inside db:session or db:transaction");
  module.error("mysql.duplicate_column", "two columns of the result have the same name", "rename one of them with AS");
  module.error(
      "mysql.plain", "a plain connection lacks this function",
      "use query, one, rows or execute, without `values`; or connect without `plain` if it is a full MySQL server");
  module.error("mysql.busy",
               "a second statement was sent while one is still running in the same session or transaction",
               "use a session or transaction in one fiber only, or open one for each fiber");
  module.error("mysql.session_ended",
               "the connection of a session is lost, with its temporary tables, variables, locks and open transaction",
               "open the session or begin the transaction again");
  module.error("mysql.defaults_file", "the option file cannot be used",
               "change the option or the file mode that the message names, or pass the options to connect()");
}

void declare(Module& module) {
  module.reads(Reach::servers);
  module.doc(
      "A client for MySQL and MariaDB servers. A connection opens on first use; each call takes a free one from a pool "
      "for the same arguments, so calls of several fibers run in parallel. Values are bound by the server. In "
      "SHOW, KILL and statements on accounts, roles and replication, where it binds none, opshost escapes them. MySQL "
      "8 refuses bound "
      "text that a column cannot hold, where the mysql client may store it with "
      "\"?\".\n\n"
      "`IN (?)` takes a list. With an empty one, IN matches no row, and NOT IN every row. NaN and infinity are "
      "refused.\n\n"
      "Statements that depend on one connection, such as USE, BEGIN, LOCK TABLES and SET without GLOBAL, need "
      "`session()` or `transaction()`. Elsewhere they raise `mysql.needs_session`.\n\n"
      "Integers are exact (from 10^14 they are `ops.int64`), BIT and YEAR too. So is a DECIMAL of scale 0, such as "
      "the SUM of integers, unless it has more than 64 bits. Other DECIMALs, dates, times and JSON are the server's "
      "text, BLOBs its bytes, FLOAT and DOUBLE numbers.\n\n"
      "NULL is nil, and `row.columns` lists the names. Reading any other name raises `usage.unknown_name`; names are "
      "case-sensitive. For a column that only some servers have, write `rawget(row, \"Using_Gtid\")`.");
  module.observe("connect", connect, {{"options", "the server and the login"}},
                 "Create a handle for a server; it connects on the first call", Raises{"mysql.defaults_file"},
                 Example{"local mysql = require \"mysql\"\n"
                         "local db = mysql.connect({ host = \"127.0.0.1\", user = \"app\", database = \"app\" })\n"
                         "print(db)"});
  module.hidden_type<Cursor>("Cursor");
  declare_database(module);
  declare_session(module);
  declare_transaction(module);
  module.observe("parse", parse, {{"sql", "statements; DELIMITER works as in the mysql client"}},
                 "Split SQL into statements and classify each by its first words", Raises{"mysql.parse"},
                 Example{"local mysql = require \"mysql\"\n"
                         "for _, statement in ipairs(mysql.parse(\"SELECT 1; DROP TABLE t\")) do\n"
                         "  print(statement.line, statement.kind, statement.verb)\n"
                         "end"});
  module.observe(
      "parse_changes", parse_changes, {{"sql", "statements; DELIMITER works as in the mysql client"}},
      "Report what the statements of an upgrade script do to a schema. Contacts no server", Raises{"mysql.parse"},
      Returns{"one record for each object of a statement; several if versions of servers read it differently"},
      Example{"local mysql = require \"mysql\"\n"
              "for _, change in ipairs(mysql.parse_changes(\"ALTER TABLE t ADD a INT NOT NULL\")) do\n"
              "  print(change.verb, change.object, change.name, change.actions[1].kind)\n"
              "end"});
  declare_times(module);
  module.observe("fetch_more", fetch_more, {{"cursor", "the cursor of the rows"}, {"options", "the timeout"}},
                 "The next rows", Hidden{});
  module.observe("close_cursor", close_cursor, {{"cursor", "the cursor of the rows"}}, "Discard the remaining rows",
                 Hidden{}, Reach::nothing);
  module.observe("normalize_replica_status", normalize_replica_status, {{"rows", "the rows of the server's answer"}},
                 "One record for each channel", Hidden{});
  declare_errors(module);
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"mysql", "MySQL and MariaDB: queries, changes, replication", declare}},
          .libraries = {{"MySQL Connector/C++",
                         [] {
                           return std::to_string(MYCPPCONN_DM_MAJOR_VERSION) + "." +
                                  std::to_string(MYCPPCONN_DM_MINOR_VERSION) + "." +
                                  std::to_string(MYCPPCONN_DM_PATCH_VERSION);
                         }},
                        {"MariaDB Connector/C", [] { return std::string(mysql_get_client_info()); }},
                        {"libsodium", [] { return std::string(sodium_version_string()); }}}};
}

}  // namespace opshost::mysql
