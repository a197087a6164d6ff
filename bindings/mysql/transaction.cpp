#include "bindings/mysql/transaction.hpp"

#include "bindings/mysql/errors.hpp"
#include "bindings/mysql/placeholders.hpp"
#include "bindings/mysql/syntax/statement.hpp"

namespace opshost::mysql {

namespace {

/// Refuses statements that make the server commit the open transaction.
void refuse_implicit_commit(const std::string& statement, syntax::Backslash backslash) {
  const auto about = syntax::classify(statement, backslash);
  if (!about.known) {
    throw Error("mysql.not_transactional",
                "this statement may commit the transaction: " + about.why +
                    ". Execute it outside of transaction(). Statement: " + shorten(statement));
  }
  if (!about.ends_transaction) return;
  throw Error("mysql.not_transactional", about.verb +
                                             " makes the server commit the transaction. Execute "
                                             "it outside of transaction(). Statement: " +
                                             shorten(statement));
}

Value record_of(const std::string& statement, const ValueList& values) {
  ValueList record{Value(statement)};
  for (const auto& value : values) {
    // The records become the argument of the commit, which is refused if it contains the placeholder of a secret.
    const auto* opaque = value.get_if<Opaque>();
    record.push_back(opaque != nullptr && opaque->secret ? Value("***") : value);
  }
  return record;
}

}  // namespace

void Transaction::refuse_if_ended() const {
  const auto& end = lease_->transaction_end();
  if (!end) return;
  if (!end->cause) {
    throw Error("mysql.not_transactional",
                "this statement committed the transaction early, so later statements took effect at once. Execute it "
                "outside of transaction(). Statement: " +
                    shorten(end->statement))
        .on(subject())
        .maybe_applied();
  }
  throw Error("mysql.session_ended", "the server has rolled back the transaction: " + end->cause->message() +
                                         "; run the whole transaction again")
      .on(subject())
      .retryable(end->cause->is_retryable())
      .because(*end->cause);
}

Lease Transaction::use() {
  if (!lease_) throw Error("closed", "this transaction has ended").on(subject());
  detail::refuse_if_in_call(*lease_);
  refuse_if_ended();
  if (!lease_->is_usable()) {
    throw Error("mysql.session_ended",
                "the transaction was rolled back: its connection was lost, or the rows of an earlier query were not "
                "read to the end")
        .on(subject());
  }
  return lease_;
}

Awaitable<Fetched> Transaction::query(Call& call, std::string statement, std::optional<ValueList> values,
                                      QueryOptions) {
  require_query(statement);
  ValueList list = values_to_bind(statement, std::move(values));
  if (!planned_) co_return co_await open_query(call, use(), std::move(statement), std::move(list));
  Lease own = co_await pool_->open_own(call);
  co_await on_link(call, own, [](Link& link) { link.set_access(Access::read_only); });
  co_return co_await open_query(call, std::move(own), std::move(statement), std::move(list));
}

Awaitable<TransactionResult> Transaction::execute(Call& call, std::string statement, std::optional<ValueList> values,
                                                  ExecuteOptions options) {
  refuse_implicit_commit(statement, syntax::Backslash::unknown);
  ValueList list = values_to_bind(statement, std::move(values));
  if (planned_) {
    statements_.push_back(record_of(statement, list));
    co_return TransactionResult{.result = {}, .planned = true};
  }
  Lease lease = use();
  // Only the session tells where strings with a backslash end.
  if (statement.contains('\\')) refuse_implicit_commit(statement, lease->backslash());
  statements_.push_back(record_of(statement, list));
  TransactionResult done;
  done.result = co_await execute_on(call, std::move(lease), std::move(statement), std::move(list), options);
  co_return done;
}

Awaitable<void> Transaction::commit(Call& call, ValueList) {
  // Release the connection even if COMMIT fails, so that no lock outlasts the transaction.
  const Lease lease = use();
  close();
  co_await on_link(call, lease, [](Link& link) { link.run_change("COMMIT"); });
}

Awaitable<std::optional<std::string>> Transaction::rollback(Call& call) {
  std::optional<std::string> kept;
  if (lease_ && lease_->is_usable()) {
    const Lease lease = std::exchange(lease_, {});
    auto work = [](Link& link) { return link.roll_back(); };
    kept = co_await on_link(call, lease, std::move(work));
  }
  close();
  co_return kept;
}

}  // namespace opshost::mysql
