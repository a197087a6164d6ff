// Queries on the loop. The library's functions NAME_start and NAME_cont never wait: they return the event that they
// need, and keep their state on a stack of the connection.
#include <algorithm>
#include <span>

#include "bindings/mysql/connection/client_plugin.hpp"
#include "bindings/mysql/connection/connector.hpp"
#include "bindings/mysql/connection/link.hpp"
// After link.hpp, which includes what Boost 1.74 needs first.
#include <boost/asio/posix/stream_descriptor.hpp>

namespace opshost::mysql {

namespace {

/// Registers a socket with the loop for one wait. Between two waits a blocking thread may use or destroy the link.
class BorrowedSocket {
 public:
  BorrowedSocket(const asio::any_io_executor& executor, int socket) : stream_(executor) {
    boost::system::error_code failure;  // the wait then fails, too
    stream_.assign(socket, failure);
  }
  ~BorrowedSocket() { stream_.release(); }
  BorrowedSocket(const BorrowedSocket&) = delete;
  BorrowedSocket& operator=(const BorrowedSocket&) = delete;

  auto wait(bool to_write, boost::system::error_code& failure) {
    return stream_.async_wait(to_write ? Stream::wait_write : Stream::wait_read,
                              asio::redirect_error(asio::use_awaitable, failure));
  }

 private:
  using Stream = asio::posix::stream_descriptor;
  Stream stream_;
};

/// False if a value may be a MEDIUMBLOB or longer. The library reads a row without a pause while its bytes keep coming.
bool has_short_values(st_mysql_res& result) {
  constexpr unsigned long kLongestText = 4UL * 65'535;
  const std::span<const MYSQL_FIELD> fields(mysql_fetch_fields(&result), mysql_num_fields(&result));
  return std::ranges::all_of(fields, [](const MYSQL_FIELD& field) { return field.length <= kLongestText; });
}

}  // namespace

// Not with TLS: the library leaves the socket blocking for OpenSSL, which would wait for the rest of a record.
void Link::allow_queries_on_loop() {
  queries_on_loop_ = native_->net.pvio->ctls == nullptr && mysql_options(native_, MYSQL_OPT_NONBLOCK, nullptr) == 0;
}

// The other queries may need a further statement, which blocks: see check_size, look_at_transaction and end_result.
bool Link::may_query_on_loop(const std::string& statement) const {
  return !in_call_ && queries_on_loop_ && is_clean() && statement.size() <= kSmallStatement && !watches_transaction_ &&
         !has_prepared_;
}

Awaitable<int> Link::until_ready(const asio::any_io_executor& executor, int events) {
  const bool to_write = (events & MYSQL_WAIT_WRITE) != 0;
  boost::system::error_code failure;
  BorrowedSocket socket(executor, socket_.get());
  co_await socket.wait(to_write, failure);
  if (failure) cut();  // the library then reports a lost connection
  co_return to_write ? MYSQL_WAIT_WRITE : MYSQL_WAIT_READ;
}

Awaitable<bool> Link::query_on_loop(const asio::any_io_executor& executor, const std::string& statement,
                                    std::size_t max_bytes, RowBatch& batch) {
  result_of_ = statement;
  int failed = 0;
  int events = mysql_real_query_start(&failed, native_, statement.data(), statement.size());
  while (events != 0) {
    const int ready = co_await until_ready(executor, events);
    events = mysql_real_query_cont(&failed, native_, ready);
  }
  begin_result([this, failed] {
    if (failed != 0) throw_last_error(*native_);
  });
  if (!has_short_values(*result_)) co_return true;

  batch.reserve_columns(columns_.size());
  while (batch.size() < max_bytes) {
    MYSQL_ROW row = nullptr;
    events = mysql_fetch_row_start(&row, result_.get());
    while (events != 0) {
      const int ready = co_await until_ready(executor, events);
      events = mysql_fetch_row_cont(&row, result_.get(), ready);
    }
    if (row == nullptr) {
      finish_rows();
      co_return false;
    }
    add_row(*result_, row, batch);
  }
  co_return true;
}

void Link::finish_rows() {
  try {
    if (mysql_errno(native_) != 0) throw_last_error(*native_);
  } catch (const sql::SQLException& failure) {
    fail_in_rows(failure);
  }
  end_result();
}

}  // namespace opshost::mysql
