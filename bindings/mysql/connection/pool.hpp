#pragma once
// A pool of connections with equal arguments, and how calls use them. Runs on the loop.
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bindings/mysql/connection/link.hpp"
#include "host/runtime/fiber/blocking.hpp"

namespace opshost::mysql {

class Pool;

/// A connection reserved for one call, session or cursor. Returned when the last copy is destroyed.
class Lease {
 public:
  Lease() = default;
  /// Keeps the pool alive, because the pool owns the endpoint behind `via`. `goes_back`: others may reuse the
  /// connection.
  Lease(std::shared_ptr<Link> link, std::shared_ptr<Pool> pool, bool goes_back);

  [[nodiscard]] Link& operator*() const { return *held_->link; }
  [[nodiscard]] Link* operator->() const { return held_->link.get(); }
  [[nodiscard]] const std::shared_ptr<Link>& link() const { return held_->link; }
  explicit operator bool() const { return held_ != nullptr; }
  void reset() { held_.reset(); }

 private:
  struct Held {
    std::shared_ptr<Link> link;
    std::shared_ptr<Pool> pool;
    bool goes_back;
    Held(std::shared_ptr<Link> link, std::shared_ptr<Pool> pool, bool goes_back)
        : link(std::move(link)), pool(std::move(pool)), goes_back(goes_back) {}
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;
    ~Held();
  };
  std::shared_ptr<Held> held_;
};

class Pool : public std::enable_shared_from_this<Pool> {
 public:
  explicit Pool(Settings settings) : settings_(std::move(settings)) {}

  [[nodiscard]] const Settings& settings() const { return settings_; }
  /// True once a login has sent the password in plain text over unverified TLS.
  [[nodiscard]] bool sent_cleartext_unverified() const { return warned_of_cleartext_; }

  /// A free connection with this access, or a new one. Throws like Link::open.
  Awaitable<Lease> acquire(Call& call, Access access);
  /// A connection that never returns to the pool, for work that changes its session.
  Awaitable<Lease> open_own(Call& call);
  /// Closes the free connections. Those in use close when they are returned.
  void close();

 private:
  friend class Lease;
  void give_back(std::shared_ptr<Link> link);
  std::shared_ptr<Link> take_free(Access access);
  Awaitable<std::shared_ptr<Link>> open_link(Call& call);

  static constexpr std::size_t kMostFree = 16;
  Settings settings_;
  AddressResolver resolver_;
  bool closed_ = false;
  /// The last connection got in only without TLS. The server counts and logs each failed handshake.
  bool skips_tls_ = false;
  bool warned_of_cleartext_ = false;
  std::vector<std::shared_ptr<Link>> free_;
};

/// Sends KILL QUERY for the statement that another call runs on `link`. The connection stays usable.
Awaitable<void> cancel_statement(Call& call, std::shared_ptr<Link> link);

namespace detail {
/// A call that continues after the outer call was stopped, until the server has ended the statement.
class DetachedCall final : public Call {
 public:
  using Call::Call;
  void note(const std::string&, Value) override {}
  Awaitable<void> run_callback(int, ValueList) override { co_return; }
};

/// Ends the statement in progress on `link`: KILL QUERY on a second connection, then, if that takes too long, by
/// closing the socket.
class Interruption {
 public:
  /// Throws if the call is stopped already, or the connection is in use.
  Interruption(Call& call, std::shared_ptr<Link> link);
  ~Interruption();
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

 private:
  struct State;
  std::shared_ptr<Link> link_;
  std::shared_ptr<State> state_;  ///< nullptr until the call is stopped
  StopToken::Reaction reaction_;
};

/// Throws Error("mysql.busy"): a connection runs one statement at a time.
void refuse_if_in_call(const Link& link);
/// Throws if the call was stopped meanwhile: the result cannot be trusted then.
void throw_if_stopped(Call& call, Link& link);
}  // namespace detail

/// Runs `work(link)` on a blocking thread. If the call is stopped, it waits until the server has ended the statement or
/// the connection was closed, then throws.
template <class Work>
Awaitable<std::invoke_result_t<Work, Link&>> on_link(Call& call, Lease lease, Work work) {
  using Result = std::invoke_result_t<Work, Link&>;
  const detail::Interruption interruption(call, lease.link());
  detail::DetachedCall inner(call.executor(), call.blocking());
  auto job = [link = lease.link(), work = std::move(work)]() mutable { return work(*link); };
  if constexpr (std::is_void_v<Result>) {
    co_await call.blocking().run(inner, std::move(job));
    detail::throw_if_stopped(call, *lease);
  } else {
    Result result = co_await call.blocking().run(inner, std::move(job));
    detail::throw_if_stopped(call, *lease);
    co_return result;
  }
}

}  // namespace opshost::mysql
