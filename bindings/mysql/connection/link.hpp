#pragma once
// One open connection. Member functions block and run on a blocking thread, one at a time. Comments that begin with
// "Loop" or "Any thread" mark functions for other threads.
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/mysql/connection/server_address.hpp"
#include "bindings/mysql/connection/settings.hpp"
#include "bindings/mysql/rows.hpp"
#include "bindings/mysql/syntax/lexer.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/value.hpp"
#include "host/runtime/fiber/asio.hpp"

struct st_mysql;
namespace sql {
class Connection;
class PreparedStatement;
class ResultSet;
class SQLException;
class Statement;
}  // namespace sql

namespace opshost::mysql {

struct Handshake;

enum class Access : std::uint8_t { read_only, read_write };

struct Warning {
  std::string level{};
  std::int64_t code = 0;
  std::string message{};
};
OPSHOST_RECORD(Warning, "A warning of the server", (level, "\"Note\", \"Warning\" or \"Error\""), (code, "its number"),
               (message, "its message"))

/// One result of a statement: rows, or only a count.
struct RowResult {
  std::vector<Column> columns{};
  RowBatch rows{};
};

struct ExecuteOutcome {
  std::uint64_t affected = 0;
  std::optional<std::uint64_t> last_insert_id{};
  std::vector<Warning> warnings{};
  std::vector<RowResult> results{};
};

/// A connection of the client library alone, which sends nothing of its own.
struct PlainConnectionEnd {
  void operator()(st_mysql* connection) const;
};
using PlainConnection = std::unique_ptr<st_mysql, PlainConnectionEnd>;

/// Why a transaction ended before its COMMIT.
struct TransactionEnd {
  std::string statement{};
  std::optional<Error> cause{};  ///< the error with which the server rolled back; nullopt: the statement committed it
};

class Link {
 public:
  /// Throws Error("mysql.unreachable"), ("mysql.access"), ("mysql.tls"), ...
  static std::shared_ptr<Link> open(const Settings& settings, const ServerAddress& address);

  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  /// Makes the session READ ONLY or READ WRITE. In a READ ONLY session the server refuses changes.
  void set_access(Access access);
  /// Loop: the access that set_access set last.
  [[nodiscard]] Access access() const { return access_; }

  /// Starts a query; fetch() returns its rows. The server binds the values; they are never put into the text.
  void begin_query(const std::string& statement, const ValueList& values);
  [[nodiscard]] const std::vector<Column>& columns() const { return columns_; }
  /// Reads rows up to about `max_bytes`. False: no more rows, the connection is free.
  bool fetch(std::size_t max_bytes, RowBatch& batch);

  /// Loop: true if query_on_loop can run this statement. A change of threads costs more than a short query.
  [[nodiscard]] bool may_query_on_loop(const std::string& statement) const;
  /// Loop: the same as begin_query without values, and one fetch. Leaves all rows to fetch() if their values may be
  /// long.
  Awaitable<bool> query_on_loop(const asio::any_io_executor& executor, const std::string& statement,
                                std::size_t max_bytes, RowBatch& batch);

  ExecuteOutcome execute(const std::string& statement, const ValueList& values, std::size_t max_result_bytes);
  /// Runs a statement of this binding, without values and results. Throws the server's error.
  void run(const std::string& statement);
  /// Like run, for a statement that may have been applied if its answer is lost.
  void run_change(const std::string& statement);
  /// An INSERT with values, prepared once for all calls with the same text and types. Returns the count and warnings.
  ExecuteOutcome execute_repeated(const std::string& statement, const ValueList& values);

  /// START TRANSACTION. From then on transaction_end() tells what ended it.
  void begin_transaction();
  /// ROLLBACK. Returns the server's warning about changes that cannot be rolled back; nullopt: everything was.
  std::optional<std::string> roll_back();
  /// Loop, while no call is in progress. A deadlock ends a transaction, and so does a procedure that commits.
  [[nodiscard]] const std::optional<TransactionEnd>& transaction_end() const { return transaction_end_; }
  /// True if the server's last answer reported an open transaction.
  [[nodiscard]] bool in_transaction() const;
  /// What a backslash means in strings, by the session's sql_mode as the server's last answer reported it.
  [[nodiscard]] syntax::Backslash backslash() const;
  /// True if each statement commits by itself: no transaction is open, and autocommit is on.
  [[nodiscard]] bool commits_each() const;

  /// Any thread: aborts what the connection waits for. The connection cannot be used afterwards.
  void cut();
  /// Loop: marks the connection as unusable.
  void spoil() { spoilt_ = true; }
  /// Loop: true while a call is in progress on another thread.
  [[nodiscard]] bool in_call() const { return in_call_; }
  void set_in_call(bool in_call) { in_call_ = in_call; }
  /// Loop, while no call is in progress: true if the connection has no unread rows and is not spoilt.
  [[nodiscard]] bool is_clean() const { return !spoilt_ && !result_; }
  /// The same, but false also if the server has closed the connection. Costs a system call.
  [[nodiscard]] bool is_usable() const;

  [[nodiscard]] std::uint64_t id() const { return id_; }
  [[nodiscard]] const std::string& cipher() const { return cipher_; }
  /// True if the login sent the password in plain text over TLS with `verify = false`.
  [[nodiscard]] bool sent_cleartext_unverified() const { return sent_cleartext_unverified_; }
  [[nodiscard]] const std::string& server_version() const { return version_; }
  [[nodiscard]] const Settings& settings() const { return settings_; }
  /// The address that this connection uses, for another connection to the same server.
  [[nodiscard]] const ServerAddress& address() const { return address_; }

 private:
  Link(Settings settings, ServerAddress address);

  void connect();
  /// `address`: a numeric one; empty: the socket.
  void connect_to(const std::string& address);
  void open_plain(const std::string& address, Handshake& handshake);
  [[noreturn]] void refuse_old_login() const;
  void set_session_defaults();
  void set_charset();
  /// Removes the timeouts that apply while the connection opens: a statement may take any time.
  void wait_without_end();
  void allow_queries_on_loop();
  /// Waits for the library's `events` (MYSQL_WAIT_...), and returns the one that happened.
  Awaitable<int> until_ready(const asio::any_io_executor& executor, int events);
  /// Opens the result of a query. `send` throws sql::SQLException if the answer is an error.
  void begin_result(const std::function<void()>& send);
  /// Ends a result that gives no further row. Throws if an error has ended the rows.
  void finish_rows();
  [[noreturn]] void fail_in_rows(const sql::SQLException& failure);
  void look_at_transaction(const std::string& statement, const std::optional<Error>& cause);
  /// Throws mysql.too_large. Without this check the server would close the connection, sometimes without an error.
  void check_size(const std::string& statement, const ValueList& values);
  /// Call before each execute_with_variables. Throws mysql.unsupported if the server has no user variables.
  void prepare_variables(const std::string& statement, const ValueList& values);
  void set_variables(const std::string& statement, const ValueList& values);
  void execute_with_variables(const std::string& statement, const ValueList& values);
  std::uint64_t execute_prepared(const std::string& statement, const ValueList& values);
  void collect_results(ExecuteOutcome& outcome, std::size_t max_bytes);
  std::vector<Warning> read_warnings();
  void end_result();
  /// Sends a statement without values, and waits for the beginning of its answer.
  void send_text(const std::string& statement);
  /// True if the statement, or the next part of its answer, has rows; false: only a count.
  [[nodiscard]] bool has_rows();
  [[nodiscard]] bool next_has_rows();
  void send(const std::string& statement, bool changes);
  [[noreturn]] void fail(const sql::SQLException& failure, const std::string& statement, bool changes);

  /// A statement of up to this many bytes is sent without asking for the server's limit.
  static constexpr std::size_t kSmallStatement = std::size_t{32} << 10;

  Settings settings_;
  ServerAddress address_;
  PlainConnection plain_;  ///< instead of `connection_` and `statement_`
  std::unique_ptr<sql::Connection> connection_;
  std::unique_ptr<sql::Statement> statement_;
  OpenResult result_;
  std::string result_of_;
  bool has_prepared_ = false;
  bool queries_on_loop_ = false;
  std::vector<Column> columns_;
  /// "SET @opshost_1 = ?, ..., @opshost_statement = ?", for the first values. Key: their types.
  std::map<std::string, std::unique_ptr<sql::PreparedStatement>> setters_;
  std::string variable_types_;
  std::string repeated_text_;
  std::string repeated_types_;
  std::unique_ptr<sql::PreparedStatement> repeated_;
  st_mysql* native_ = nullptr;
  /// A duplicate of the library's descriptor. The library closes its own after an error, on any thread, and another
  /// connection may get that number.
  Descriptor socket_;
  std::uint64_t id_ = 0;
  std::string cipher_;
  bool sent_cleartext_unverified_ = false;
  std::string version_;
  bool watches_transaction_ = false;
  std::optional<TransactionEnd> transaction_end_;
  std::optional<std::size_t> max_packet_;  ///< limit for one statement; read from the server before the first large one
  Access access_ = Access::read_write;
  std::atomic<bool> spoilt_{false};
  bool in_call_ = false;  ///< used by the loop only
};

}  // namespace opshost::mysql
