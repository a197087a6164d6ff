#include "bindings/mysql/connection/link.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <sstream>

#include "bindings/mysql/bind.hpp"
#include "bindings/mysql/connection/client_plugin.hpp"
#include "bindings/mysql/connection/connector.hpp"
#include "bindings/mysql/connection/handshake.hpp"
#include "bindings/mysql/connection/literal_values.hpp"
#include "bindings/mysql/errors.hpp"
#include "bindings/mysql/syntax/statement.hpp"

namespace opshost::mysql {

namespace {

Error with_password_advice(const Error& error) {
  if (!error.message().contains("(using password: NO)")) return error;
  return Error(error.code(), error.message() +
                                 "; give `password`, or an option file such as ~/.my.cnf as `defaults_file` (in an "
                                 "inventory: mysql_password, mysql_defaults_file)")
      .on(error.target())
      .with(error.detail());
}

void add_tls(sql::ConnectOptionsMap& options, const Settings& settings) {
  if (!settings.tls) return;
  options["sslEnforce"] = true;
  if (settings.tls->verify) options["sslCA"] = sql::SQLString(trusted_certificates(*settings.tls));
  if (settings.tls->cert) options["sslCert"] = sql::SQLString(*settings.tls->cert);
  if (settings.tls->key) options["sslKey"] = sql::SQLString(*settings.tls->key);
}

/// `place`: "tcp://10.0.0.1", "tcp://[::1]", "unix:///run/mysqld/mysqld.sock". With TLS the password comes later: see
/// Handshake.
sql::ConnectOptionsMap options_from(const Settings& settings, const std::string& place) {
  sql::ConnectOptionsMap options;
  options["hostName"] = sql::SQLString(place);
  if (place.starts_with("tcp:")) options["port"] = static_cast<int>(settings.port);
  options["userName"] = sql::SQLString(settings.user);
  options["password"] = sql::SQLString(settings.tls || settings.password.empty() ? "" : settings.password.reveal());
  if (!settings.database.empty()) options["schema"] = sql::SQLString(settings.database);
  options["OPT_CHARSET_NAME"] = sql::SQLString(settings.charset);
  options["characterSetResults"] = sql::SQLString(settings.charset);
  // Read and write too: a server may stop answering in the middle of the handshake.
  for (const char* name : {"OPT_CONNECT_TIMEOUT", "OPT_READ_TIMEOUT", "OPT_WRITE_TIMEOUT"}) {
    options[name] = static_cast<int>(whole_seconds(settings.connect_timeout));
  }
  options["defaultAuth"] = sql::SQLString(kHandshakePlugin);
  add_tls(options, settings);
  return options;
}

}  // namespace

std::shared_ptr<Link> Link::open(const Settings& settings, const ServerAddress& address) {
  std::shared_ptr<Link> link(new Link(settings, address));  // the constructor is private
  link->connect();
  return link;
}

Link::Link(Settings settings, ServerAddress address) : settings_(std::move(settings)), address_(std::move(address)) {}

// Cuts the connection if rows are unread: freeing the result would read all of them first.
Link::~Link() {
  if (result_) cut();
}

void Link::connect() {
  if (!address_.socket.empty()) return connect_to("");
  for (auto address = address_.addresses.begin(); address != address_.addresses.end(); ++address) {
    try {
      return connect_to(*address);
    } catch (const Error& error) {
      if (error.code() != "mysql.unreachable" || address + 1 == address_.addresses.end()) throw;
    }
  }
}

void Link::connect_to(const std::string& address) {
  sql::Driver& driver = connector();
  Handshake handshake{
      .tls = &settings_.tls,
      .server_name = settings_.tls && settings_.tls->server_name ? *settings_.tls->server_name : settings_.host,
      .private_connection = settings_.is_private_connection(),
      .take_public_key = settings_.get_server_public_key,
      .password = &settings_.password,
      .prefers_tls = settings_.prefers_tls};
  const HandshakeScope scope(handshake);
  const auto began = Clock::now();
  try {
    if (settings_.plain) {
      open_plain(address, handshake);
    } else {
      auto options =
          options_from(settings_, address.empty() ? "unix://" + address_.socket : "tcp://" + bracketed(address));
      connection_.reset(driver.connect(options));
    }
  } catch (const sql::SQLException& failure) {
    constexpr int kAccessDenied = 1045;
    if (settings_.tls && handshake.native == nullptr && failure.getErrorCode() == kAccessDenied) refuse_old_login();
    if (!handshake.refusal.empty()) throw tls_error(handshake.refusal, settings_.target());
    const bool waited = Clock::now() - began >= settings_.connect_timeout;
    if (settings_.prefers_tls && handshake.tls_failed && !waited) {
      settings_.prefers_tls = false;  // an old server with TLS 1.0 or 1.1, or without a common cipher
      return connect_to(address);
    }
    const auto out_of_time = waited ? std::optional(settings_.connect_timeout) : std::nullopt;
    const Error error = connect_error(failure, settings_.target(), out_of_time);
    throw settings_.password.empty() ? with_password_advice(error) : error;
  }
  if (handshake.native == nullptr) refuse_old_login();
  native_ = handshake.native;
  socket_ = Descriptor(::fcntl(handshake.socket, F_DUPFD_CLOEXEC, 0));
  if (!socket_) {
    throw Error("mysql.unreachable", "cannot keep the connection open: " + errno_text(errno) +
                                         "; use fewer connections at the same time, or raise `ulimit -n`")
        .on(settings_.target());
  }
  cipher_ = handshake.cipher;
  sent_cleartext_unverified_ = handshake.sent_cleartext_unverified;
  id_ = mysql_thread_id(native_);
  version_ = mysql_get_server_info(native_);
  if (!settings_.plain) {
    statement_.reset(connection_->createStatement());
    statement_->setResultSetType(sql::ResultSet::TYPE_FORWARD_ONLY);
    set_session_defaults();
  }
  wait_without_end();
  allow_queries_on_loop();
}

// Servers before MySQL 5.5.7, and proxies that greet like one, have no authentication plugins, so ours was not called.
void Link::refuse_old_login() const {
  const std::string lacks = "the server has no authentication plugins (MySQL has them since 5.5.7)";
  if (settings_.tls) {
    throw tls_error(lacks + ", without which its certificate cannot be checked before the login", settings_.target());
  }
  throw Error("mysql.unsupported", lacks + "; connect with `plain = true`").on(settings_.target());
}

void Link::wait_without_end() {
  MARIADB_PVIO* pvio = native_->net.pvio;
  pvio->methods->set_timeout(pvio, PVIO_READ_TIMEOUT, 0);
  pvio->methods->set_timeout(pvio, PVIO_WRITE_TIMEOUT, 0);
}

void Link::fail(const sql::SQLException& failure, const std::string& statement, bool changes) {
  // Our duplicate of the socket would keep the session, with its locks, on a server that is still there.
  if (is_lost(failure)) cut();
  const Error error = statement_error(failure, settings_.target(), statement, changes);
  look_at_transaction(statement, error);
  throw error;
}

bool Link::in_transaction() const { return (native_->server_status & SERVER_STATUS_IN_TRANS) != 0; }

syntax::Backslash Link::backslash() const {
  const bool is_text = (native_->server_status & SERVER_STATUS_NO_BACKSLASH_ESCAPES) != 0;
  return is_text ? syntax::Backslash::is_text : syntax::Backslash::escapes;
}

bool Link::commits_each() const {
  return !in_transaction() && (native_->server_status & SERVER_STATUS_AUTOCOMMIT) != 0;
}

void Link::begin_transaction() {
  run("START TRANSACTION");
  watches_transaction_ = true;
}

std::optional<std::string> Link::roll_back() {
  const ExecuteOutcome outcome = execute("ROLLBACK", {}, 0);
  if (outcome.warnings.empty()) return std::nullopt;
  return outcome.warnings.front().message;
}

// An error answer has no transaction status, so the next answer is needed: "DO 0".
void Link::look_at_transaction(const std::string& statement, const std::optional<Error>& cause) {
  if (!watches_transaction_ || transaction_end_ || spoilt_) return;
  if (cause) {
    try {
      statement_->execute("DO 0");
    } catch (const sql::SQLException&) {
      spoilt_ = true;  // status unknown: the rest of the transaction must not use this connection
      return;
    }
  }
  if (!in_transaction()) transaction_end_ = {.statement = statement, .cause = cause};
}

void Link::send(const std::string& statement, bool changes) {
  connector();
  try {
    send_text(statement);
  } catch (const sql::SQLException& failure) {
    fail(failure, statement, changes);
  }
}

void Link::run(const std::string& statement) { send(statement, false); }

void Link::run_change(const std::string& statement) { send(statement, true); }

void Link::check_size(const std::string& statement, const ValueList& values) {
  std::size_t size = statement.size();
  for (const Value& value : values) {
    const auto* text = value.get_if<std::string>();
    size += text == nullptr ? sizeof(std::int64_t) : text->size();
  }
  if (size <= kSmallStatement || settings_.plain) return;
  if (!max_packet_) {
    try {
      const std::unique_ptr<sql::ResultSet> answer(statement_->executeQuery("SELECT @@max_allowed_packet"));
      max_packet_ = answer->next() ? static_cast<std::size_t>(answer->getUInt64(1)) : SIZE_MAX;
    } catch (const sql::SQLException& failure) {
      fail(failure, "SELECT @@max_allowed_packet", false);
    }
  }
  if (size < *max_packet_) return;
  const Error error = too_large_error(size, *max_packet_, settings_.target(), statement);
  throw error;
}

// Distributed front ends may not support read-only sessions. query() then fails, because a function that it calls could
// write.
void Link::set_access(Access access) {
  if (settings_.plain) {
    access_ = access;
    return;
  }
  connector();
  try {
    statement_->execute(access == Access::read_only ? "SET SESSION TRANSACTION READ ONLY"
                                                    : "SET SESSION TRANSACTION READ WRITE");
  } catch (const sql::SQLException& failure) {
    if (!is_unsupported(failure)) fail(failure, "SET SESSION TRANSACTION", false);
    throw unsupported_error(failure, settings_.target(),
                            "read-only sessions, which keep query() from changing anything",
                            "use execute() instead; its `results` have the rows");
  }
  access_ = access;
}

void Link::begin_query(const std::string& statement, const ValueList& values) {
  connector();
  check_size(statement, values);
  const auto with_literals =
      values.empty() ? std::nullopt : with_literal_values(*native_, statement, values, backslash());
  const bool binds = !values.empty() && !with_literals;
  if (binds) prepare_variables(statement, values);
  result_of_ = statement;
  const std::string& text = with_literals ? *with_literals : statement;
  begin_result([&] { binds ? execute_with_variables(statement, values) : send_text(text); });
}

void Link::begin_result(const std::function<void()>& send) {
  try {
    send();
    result_ = open_result(*native_);
    columns_ = read_columns(*result_);
  } catch (const sql::SQLException& failure) {
    if (is_lost(failure)) spoilt_ = true;
    end_result();
    fail(failure, result_of_, false);
  } catch (const Error&) {
    spoilt_ = true;  // unread rows are left
    throw;
  }
}

bool Link::fetch(std::size_t max_bytes, RowBatch& batch) {
  connector();
  batch.reserve_columns(columns_.size());
  try {
    if (read_rows(*native_, *result_, max_bytes, batch)) return true;
    end_result();
    return false;
  } catch (const sql::SQLException& failure) {
    fail_in_rows(failure);
  }
}

// An error of the server ends the rows, so the connection is ready for the next statement. A deadlock has also ended
// the transaction, whose remaining statements must not run without it.
void Link::fail_in_rows(const sql::SQLException& failure) {
  constexpr int kFirstOfClient = 2000;
  constexpr int kDeadlock = 1213;
  const int number = failure.getErrorCode();
  const bool ends_only_statement = number < kFirstOfClient && number != kDeadlock && !is_lost(failure);
  if (ends_only_statement && !has_prepared_ && !watches_transaction_) {
    end_result();
  } else {
    spoilt_ = true;
  }
  fail(failure, result_of_, false);
}

void Link::end_result() {
  result_.reset();
  if (std::exchange(has_prepared_, false) && !spoilt_) statement_->execute("DEALLOCATE PREPARE opshost");
}

namespace {

/// Needed because the library keeps the last id even after statements that create none.
bool inserts(const std::string& statement, syntax::Backslash backslash) {
  const auto about = syntax::classify(statement, backslash);
  return about.verb == "INSERT" || about.verb == "REPLACE";
}

/// True for a statement that returns only a count: its values can be bound directly.
bool answers_with_count(const std::string& statement, syntax::Backslash backslash) {
  const auto about = syntax::classify(statement, backslash);
  const bool plain =
      about.verb == "INSERT" || about.verb == "UPDATE" || about.verb == "DELETE" || about.verb == "REPLACE";
  return plain && !syntax::upper(statement).contains("RETURNING");
}

}  // namespace

ExecuteOutcome Link::execute(const std::string& statement, const ValueList& values, std::size_t max_result_bytes) {
  connector();
  check_size(statement, values);
  const bool short_way = !values.empty() && answers_with_count(statement, backslash());
  const auto with_literals =
      values.empty() || short_way ? std::nullopt : with_literal_values(*native_, statement, values, backslash());
  if (!values.empty() && !short_way && !with_literals) prepare_variables(statement, values);
  ExecuteOutcome outcome;
  try {
    if (short_way) {
      outcome.affected = execute_prepared(statement, values);
    } else {
      if (values.empty() || with_literals) {
        send_text(with_literals ? *with_literals : statement);
      } else {
        execute_with_variables(statement, values);
      }
      collect_results(outcome, max_result_bytes);
    }
    if (const auto id = mysql_insert_id(native_); id != 0 && inserts(statement, backslash()))
      outcome.last_insert_id = id;
    if (mysql_warning_count(native_) > 0 && !settings_.plain) outcome.warnings = read_warnings();
    end_result();
    look_at_transaction(statement, std::nullopt);
  } catch (const sql::SQLException& failure) {
    result_.reset();
    fail(failure, statement, true);
  } catch (const Error& unfit) {
    spoilt_ = true;  // unread rows are left
    Error error = unfit;
    error.set_maybe_applied(!syntax::classify(statement, backslash()).only_reads);
    throw error;
  }
  return outcome;
}

// A statement returns rows or a count. CALL returns several results, each of either kind.
void Link::collect_results(ExecuteOutcome& outcome, std::size_t max_bytes) {
  std::size_t taken = 0;
  bool rows = has_rows();
  for (;;) {
    if (rows) {
      RowResult& result = outcome.results.emplace_back();
      result_ = open_result(*native_);
      result.columns = read_columns(*result_);
      result.rows.reserve_columns(result.columns.size());
      if (read_rows(*native_, *result_, max_bytes - taken, result.rows)) {
        throw Error("mysql.too_large", "the results are larger than " + format_size(Size{max_bytes}) +
                                           " (max_result), and were not kept; read them with rows()")
            .on(settings_.target());
      }
      taken += result.rows.size();
      result_.reset();
    }
    if (mysql_more_results(native_) == 0) break;
    rows = next_has_rows();
  }
  // The count of CALL is that of its last statement and comes after all rows.
  if (!rows) outcome.affected = mysql_affected_rows(native_);
}

std::vector<Warning> Link::read_warnings() {
  const std::unique_ptr<sql::ResultSet> found(statement_->executeQuery("SHOW WARNINGS LIMIT 100"));
  std::vector<Warning> warnings;
  while (found->next()) {
    warnings.push_back({.level = found->getString(1), .code = found->getInt64(2), .message = found->getString(3)});
  }
  return warnings;
}

// Closing then resets the connection. After a normal close, a server that is still sending would wait: our unread data
// leaves it no TCP window, and it learns of the end only a minute later, when the kernel drops the connection.
void Link::cut() {
  spoilt_ = true;
  if (!socket_) return;
  constexpr linger kReset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &kReset, sizeof(kReset));
  ::shutdown(socket_.get(), SHUT_RDWR);
}

// Unusable if there is something to read: the server closed the connection or sent an error.
bool Link::is_usable() const {
  if (!is_clean()) return false;
  pollfd look{.fd = socket_.get(), .events = POLLIN, .revents = 0};
  return ::poll(&look, 1, 0) == 0;
}

}  // namespace opshost::mysql
