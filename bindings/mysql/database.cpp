#include "bindings/mysql/database.hpp"

#include <algorithm>
#include <array>

#include "bindings/mysql/errors.hpp"
#include "bindings/mysql/placeholders.hpp"
#include "bindings/mysql/transaction.hpp"

namespace opshost::mysql {

namespace {

/// True for CALL and for MariaDB's compound statements. Their text does not show what they leave in the session.
bool runs_program(const std::string& statement) {
  constexpr std::array kVerbs = {"CALL", "CASE", "FOR", "IF", "LOOP", "REPEAT", "WHILE"};
  try {
    syntax::Lexer lexer(statement);
    const std::string verb = syntax::upper(lexer.next().text);
    if (verb == "BEGIN") return syntax::upper(lexer.next().text) == "NOT";
    return std::ranges::contains(kVerbs, verb);
  } catch (const syntax::SqlFault&) {
    return false;  // the server reports the syntax error
  }
}

/// True for "KILL 7; KILL 9", which neither needs nor leaves anything in its session.
bool only_kills(const ScriptSource& source) {
  const auto* text = std::get_if<std::string>(&source);
  return text != nullptr && text->starts_with("KILL ") &&
         text->find_first_not_of("KIL ;0123456789") == std::string::npos;
}

}  // namespace

std::string Database::client_options(const std::optional<std::string>& ca) const {
  if (!ca && pool_->sent_cleartext_unverified()) {
    throw Error("mysql.refused",
                "the server asks for the password in plain text, which the mysql client programs may send only to a "
                "verified server; set `ca` in `tls`, or ssl-ca in the option file")
        .on(subject());
  }
  return mysql::client_options(pool_->settings(), ca);
}

void Database::refuse_plain(const std::string& name) const {
  if (!pool_->settings().plain) return;
  throw Error(
      "mysql.plain",
      "`" + name + "` needs a full MySQL server, and this connection is `plain`: it has query, one, rows and execute")
      .during((name == "dump" || name == "restore" ? "mysql." : "Database:") + name)
      .on(subject());
}

ValueList Database::values_from(std::string& statement, std::optional<ValueList> values) const {
  ValueList list = values_to_bind(statement, std::move(values));
  if (!list.empty() && pool_->settings().plain) {
    throw Error("mysql.plain", "this connection is `plain` and takes no `values`; write them into the statement")
        .on(subject());
  }
  return list;
}

Awaitable<Fetched> Database::query(Call& call, std::string statement, std::optional<ValueList> values, QueryOptions) {
  require_query(statement);
  ValueList list = values_from(statement, std::move(values));
  Lease lease = co_await pool_->acquire(call, Access::read_only);
  co_return co_await open_query(call, std::move(lease), std::move(statement), std::move(list));
}

Awaitable<ExecuteResult> Database::execute(Call& call, std::string statement, std::optional<ValueList> values,
                                           ExecuteOptions options) {
  check_statement(statement);
  ValueList list = values_from(statement, std::move(values));
  if (pool_->settings().plain || !runs_program(statement)) {
    Lease lease = co_await pool_->acquire(call, Access::read_write);
    co_return co_await execute_on(call, std::move(lease), std::move(statement), std::move(list), options);
  }
  // Variables, locks and temporary tables of a program must not reach later calls, so its connection is not reused.
  const Lease own = co_await pool_->open_own(call);
  ExecuteResult result = co_await execute_on(call, own, statement, std::move(list), options);
  if (!own->in_transaction()) co_return result;
  throw Error("mysql.needs_session",
              "the statement left a transaction open, which was rolled back. Call it inside db:transaction, or add "
              "COMMIT to it. Statement: " +
                  shorten(statement))
      .on(subject())
      .maybe_applied();
}

Awaitable<bool> Database::alive(Call& call) {
  refuse_plain("alive");
  try {
    const Lease lease = co_await pool_->acquire(call, Access::read_only);
    co_await on_link(call, lease, [](Link& link) { link.run("DO 1"); });
    co_return true;
  } catch (const Error& error) {
    if (error.code() != "mysql.unreachable" && error.code() != "mysql.lost") throw;
  }
  co_return false;
}

Awaitable<std::shared_ptr<Session>> Database::open_session(Call& call) {
  refuse_plain("session");
  Lease lease = co_await pool_->open_own(call);
  co_return std::make_shared<Session>(std::move(lease));
}

Awaitable<std::shared_ptr<Transaction>> Database::begin(Call& call, bool planned) {
  refuse_plain("transaction");
  Lease lease;
  if (!planned) {
    lease = co_await pool_->open_own(call);
    co_await on_link(call, lease, [](Link& link) { link.begin_transaction(); });
  }
  co_return std::make_shared<Transaction>(pool_, std::move(lease));
}

Awaitable<InsertResult> Database::insert_many(Call& call, std::string table, std::vector<InsertRow> rows,
                                              InsertOptions options) {
  refuse_plain("insert_many");
  if (rows.empty()) co_return InsertResult{};
  for (std::size_t i = 0; i < rows.size(); ++i) check_row(rows[i], i + 1);
  Lease lease = co_await pool_->open_own(call);
  co_return co_await insert_rows(call, std::move(lease), std::move(table), std::move(rows), options);
}

Awaitable<ScriptResult> Database::script(Call& call, ScriptSource source, ScriptOptions options) {
  refuse_plain("script");
  Lease lease;
  // A switchover ends sessions while no server takes writes, and a login with TLS would prolong that.
  if (only_kills(source)) {
    lease = co_await pool_->acquire(call, Access::read_write);
  } else {
    lease = co_await pool_->open_own(call);
  }
  co_return co_await run_script(call, std::move(lease), std::move(source), std::move(options));
}

std::string Session::subject() const { return lease_ ? lease_->settings().target() : "a closed session"; }

std::string Session::lasting_subject() const { return lease_ ? lease_->settings().lasting_target() : subject(); }

void Session::close() { lease_.reset(); }

Awaitable<void> Session::cancel(Call& call) {
  if (lease_) co_await cancel_statement(call, lease_.link());
}

void Session::cut() {
  if (lease_) lease_->cut();
}

Lease Session::use() {
  if (!lease_) throw Error("closed", "this session has ended");
  detail::refuse_if_in_call(*lease_);
  if (!lease_->is_usable()) {
    throw Error("mysql.session_ended",
                "the session's connection was lost with its state (temporary tables, "
                "variables, locks, an open transaction); or rows of an earlier query in it were "
                "not read to their end")
        .on(lease_->settings().target());
  }
  return lease_;
}

// While a transaction is open, queries use READ WRITE too: a transaction that began READ ONLY would refuse the changes
// that follow.
Awaitable<void> Session::take_access(Call& call, Lease lease, Access access) {
  if (access == Access::read_only && !lease->commits_each()) access = Access::read_write;
  if (lease->access() == access) co_return;
  co_await on_link(call, lease, [access](Link& link) { link.set_access(access); });
}

Awaitable<Fetched> Session::query(Call& call, std::string statement, std::optional<ValueList> values, QueryOptions) {
  require_query(statement);
  ValueList list = values_to_bind(statement, std::move(values));
  Lease lease = use();
  co_await take_access(call, lease, Access::read_only);
  co_return co_await open_query(call, std::move(lease), std::move(statement), std::move(list));
}

Awaitable<ExecuteResult> Session::execute(Call& call, std::string statement, std::optional<ValueList> values,
                                          ExecuteOptions options) {
  check_statement(statement);
  ValueList list = values_to_bind(statement, std::move(values));
  Lease lease = use();
  co_await take_access(call, lease, Access::read_write);
  co_return co_await execute_on(call, std::move(lease), std::move(statement), std::move(list), options);
}

std::shared_ptr<Database> connect(const ConnectOptions& options) {
  return std::make_shared<Database>(settings_from(options));
}

}  // namespace opshost::mysql
