#include "bindings/mysql/statements.hpp"

#include <unordered_set>

#include "bindings/mysql/errors.hpp"
#include "bindings/mysql/syntax/statement.hpp"
#include "host/runtime/base/secrets/revealed.hpp"

namespace opshost::mysql {

// Not in the unnamed namespace: g++ 14 crashes on a coroutine that takes a pointer to a function with such a result.
struct FirstRows {
  std::vector<Column> columns;
  RowBatch rows;
  bool more = false;
};

namespace {

/// Size of one batch of rows: it keeps the loop busy for some milliseconds while they become Lua tables.
constexpr std::size_t kBatchBytes = std::size_t{64} * 1024;

/// Statements that were found to only read. Polls and loops send the same ones again and again.
class KnownQueries {
 public:
  [[nodiscard]] bool contains(const std::string& statement) const {
    return statement.size() <= kLongest && statements_.contains(statement);
  }
  void add(const std::string& statement) {
    // What a statement with a backslash does depends on the mode of its session.
    if (statement.size() > kLongest || statement.contains('\\')) return;
    if (statements_.size() == kMost) statements_.clear();
    statements_.insert(statement);
  }

 private:
  static constexpr std::size_t kMost = 256;
  static constexpr std::size_t kLongest = 1024;
  std::unordered_set<std::string> statements_;
};

Fetched fetched_from(FirstRows first, Lease lease) {
  Fetched fetched;
  fetched.columns = std::make_shared<const std::vector<Column>>(std::move(first.columns));
  fetched.rows = std::move(first.rows);
  if (first.more) fetched.more = std::make_shared<Cursor>(std::move(lease));
  return fetched;
}

ValueList with_secrets_revealed(ValueList values) {
  for (auto& value : values) {
    if (secret_in(value) != nullptr) value = revealed(value);
  }
  return values;
}

FirstRows next_rows(Link& link) {
  FirstRows next{.columns = link.columns(), .rows = {}, .more = false};
  next.more = link.fetch(kBatchBytes, next.rows);
  return next;
}

}  // namespace

void check_statement(const std::string& statement) {
  if (statement.find_first_not_of(" \t\r\n;") == std::string::npos) {
    throw Error("usage.argument", "the statement is empty");
  }
}

void require_query(const std::string& statement, syntax::Backslash backslash) {
  thread_local KnownQueries known;
  if (known.contains(statement)) return;
  check_statement(statement);
  const auto about = syntax::classify(statement, backslash);
  if (about.only_reads) return known.add(statement);
  throw Error("mysql.not_a_query", "this is not a single read-only statement: " + about.why +
                                       "; use execute() for changes. Statement: " + shorten(statement));
}

Awaitable<Fetched> open_query(Call& call, Lease lease, std::string statement, ValueList values) {
  // Only the session tells where strings with a backslash end.
  if (statement.contains('\\')) require_query(statement, lease->backslash());
  FirstRows first;
  if (values.empty() && lease->may_query_on_loop(statement)) {
    const detail::Interruption interruption(call, lease.link());
    first.more = co_await lease->query_on_loop(call.executor(), statement, kBatchBytes, first.rows);
    detail::throw_if_stopped(call, *lease);
    first.columns = lease->columns();
  } else {
    auto work = [statement = std::move(statement), values = with_secrets_revealed(std::move(values))](Link& link) {
      link.begin_query(statement, values);
      return next_rows(link);
    };
    first = co_await on_link(call, lease, std::move(work));
  }
  // Rows with long values are left to a blocking thread.
  if (first.more && first.rows.rows() == 0) first = co_await on_link(call, lease, next_rows);
  co_return fetched_from(std::move(first), std::move(lease));
}

Awaitable<Fetched> fetch_more(Call& call, std::shared_ptr<Cursor> cursor, QueryOptions) {
  FirstRows next = co_await on_link(call, cursor->lease(), next_rows);
  // From here on only the next cursor holds the lease, so that closing that cursor frees the connection.
  Lease lease = cursor->lease();
  cursor->close();
  co_return fetched_from(std::move(next), std::move(lease));
}

Lease& Cursor::lease() {
  if (!lease_) throw Error("closed", "the remaining rows were discarded");
  return lease_;
}

void close_cursor(const std::shared_ptr<Cursor>& cursor) { cursor->close(); }

Awaitable<ExecuteResult> execute_on(Call& call, Lease lease, std::string statement, ValueList values,
                                    const ExecuteOptions& options) {
  auto work = [statement = std::move(statement), values = with_secrets_revealed(std::move(values)),
               most = static_cast<std::size_t>(options.max_result.bytes)](Link& link) {
    return link.execute(statement, values, most);
  };
  ExecuteOutcome outcome = co_await on_link(call, lease, std::move(work));
  ExecuteResult result{.affected = outcome.affected,
                       .last_insert_id = outcome.last_insert_id,
                       .warnings = std::move(outcome.warnings),
                       .results = {}};
  for (auto& rows : outcome.results) {
    result.results.push_back({.columns = std::make_shared<const std::vector<Column>>(std::move(rows.columns)),
                              .rows = std::move(rows.rows),
                              .more = nullptr});
  }
  co_return result;
}

}  // namespace opshost::mysql
