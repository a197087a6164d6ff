#pragma once
// Transactions: statements run at once, and count as one change when they are committed.
#include <memory>
#include <optional>
#include <string>

#include "bindings/mysql/statements.hpp"

namespace opshost::mysql {

/// The result of a statement in a transaction; unknown if the transaction is only planned.
struct TransactionResult {
  ExecuteResult result{};
  bool planned = false;
};

class Transaction {
 public:
  Transaction(std::shared_ptr<Pool> pool, Lease lease) : pool_(std::move(pool)), lease_(std::move(lease)) {}

  [[nodiscard]] std::string subject() const { return pool_->settings().target(); }
  [[nodiscard]] std::string lasting_subject() const { return pool_->settings().lasting_target(); }
  [[nodiscard]] std::optional<Duration> default_timeout() const { return pool_->settings().timeout; }

  Awaitable<Fetched> query(Call& call, std::string statement, std::optional<ValueList> values, QueryOptions options);
  Awaitable<TransactionResult> execute(Call& call, std::string statement, std::optional<ValueList> values,
                                       ExecuteOptions options);
  /// {"statement", value, ...} for each executed statement, in order.
  [[nodiscard]] ValueList statements() const { return statements_; }

  /// `statements`: shown in the journal and in plans.
  Awaitable<void> commit(Call& call, ValueList statements);
  /// Returns the server's warning about changes that it cannot roll back: those of tables without transactions.
  Awaitable<std::optional<std::string>> rollback(Call& call);
  /// The server rolls back what is not committed.
  void close() { lease_.reset(); }

 private:
  Lease use();
  void refuse_if_ended() const;

  std::shared_ptr<Pool> pool_;
  Lease lease_;  ///< empty if the transaction is only planned
  ValueList statements_;
  bool planned_ = !lease_;
};

}  // namespace opshost::mysql
