#pragma once
// A session shared by all handles with equal arguments. It opens on first use and survives reconnects. If the servers
// end it, the next call opens a new one.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/zk/connection/connection.hpp"
#include "bindings/zk/connection/hosts.hpp"
#include "bindings/zk/connection/watches.hpp"
#include "bindings/zk/errors.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::zk {

/// What to do with a request whose answer was lost.
enum class Repeat : std::uint8_t {
  freely,  ///< a read: send it again as soon as a server is connected
  never,   ///< a change: fail with maybe_applied
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  explicit Session(ConnectOptions options);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Returns the open session for these arguments, or a new one. With `fresh` always a new one.
  static std::shared_ptr<Session> shared(const ConnectOptions& options);

  /// "127.0.0.1:2181,127.0.0.1:2182/app".
  [[nodiscard]] const std::string& target() const { return target_; }
  [[nodiscard]] std::string subject() const { return "ensemble " + target_; }
  /// The same for saved plans, which need the way there and a name that stays.
  [[nodiscard]] std::string lasting_subject() const;
  [[nodiscard]] const std::string& chroot() const { return options_.chroot; }
  [[nodiscard]] const ConnectOptions& options() const { return options_; }
  [[nodiscard]] SessionInfo info() const;

  /// Sends a request and waits for its answer. Returns error answers too, except for a lost connection. `begin(handle,
  /// reply)` calls zoo_a... with &Reply::on_... and the Reply. With Repeat::freely it may be called more than once.
  ///
  /// Throws Error with zk.unreachable, zk.session_expired, zk.auth_failed, zk.connection_lost (only with
  /// Repeat::never), or "cancelled" if the call was stopped. maybe_applied is true if the request had been sent.
  template <class Begin>
  Awaitable<std::shared_ptr<Reply>> ask(Call& call, Asked asked, Repeat repeat, Begin begin) {
    while (true) {
      if (!usable()) co_await until_usable(call);
      const auto connection = connection_;
      auto reply = std::make_shared<Reply>(call.executor());
      connection->send(reply, [&](zhandle_t* handle) { return begin(handle, reply.get()); });
      if (!reply->done()) co_await Reply::wait(call, reply);
      if (!reply->done() || is_lost(reply->code)) {
        judge_lost(call, *connection, *reply, asked, repeat);
        continue;
      }
      co_return reply;
    }
  }

  using Watched = std::pair<std::shared_ptr<Reply>, std::shared_ptr<Watch>>;

  /// A read that also sets a watch, or reuses one that is set. `begin(handle, reply, watch)` passes `watch` on; nullptr
  /// means that the watch is already set. With `for_absent` the answer "no node" sets the watch too.
  template <class Begin>
  Awaitable<Watched> ask_watched(Call& call, Asked asked, Watch::Kind kind, std::string path, bool for_absent,
                                 Begin begin) {
    while (true) {
      if (!usable()) co_await until_usable(call);
      auto watched = co_await ask_watched_once(call, asked, kind, path, for_absent, begin);
      if (watched.first) co_return watched;
    }
  }

  /// Like ask_watched, but only on the current connection. Returns an empty pair if that connection breaks.
  template <class Begin>
  Awaitable<Watched> ask_watched_once(Call& call, Asked asked, Watch::Kind kind, std::string path, bool for_absent,
                                      Begin begin) {
    const auto connection = connection_;
    auto& watches = connection->watches();
    auto watch = watches.find(kind, path);
    const bool is_new = watch == nullptr;
    if (is_new) watch = watches.add(kind, path);
    auto reply = std::make_shared<Reply>(call.executor());
    if (is_new) {
      // Runs even if nobody waits for the answer any more.
      reply->when_done([weak = std::weak_ptr(connection), watch, for_absent](int code) {
        const auto its = weak.lock();
        if (!its) return;
        const bool set = code == ZOK || (for_absent && code == ZNONODE);
        set ? its->watches().is_set(watch) : its->watches().forget(watch);
      });
    }
    connection->send(reply,
                     [&](zhandle_t* handle) { return begin(handle, reply.get(), is_new ? watch.get() : nullptr); });
    if (!reply->done()) co_await Reply::wait(call, reply);
    if (!reply->done() || is_lost(reply->code)) {
      judge_lost(call, *connection, *reply, asked, Repeat::freely);
      co_return Watched();
    }
    co_return Watched(std::move(reply), std::move(watch));
  }

  /// Handles a request without an answer: returns if it may be sent again, otherwise throws like ask.
  void judge_lost(Call& call, const Connection& connection, const Reply& reply, const Asked& asked, Repeat repeat);

  /// Waits until a server accepts us; opens a session if there is none. Throws like ask. `give_up` limits the wait for
  /// a session that was connected before: it then throws zk.unreachable.
  Awaitable<void> until_usable(Call& call, TimePoint give_up = kNoDeadline);
  /// True if a server accepts us; false if none does within connect_timeout. Throws zk.auth_failed.
  Awaitable<bool> alive(Call& call);
  /// Waits until the state changes, `until` is reached, or the call is stopped. Wake-ups may be spurious.
  Awaitable<void> wait_for_change(Call& call, TimePoint until);
  /// Wakes every call in wait_for_change.
  void wake() {
    if (change_) change_->notify();
  }
  /// Waits until the state changes, the watch fires, or the call is stopped.
  Awaitable<void> until_news(Call& call, std::shared_ptr<Watch> watch);
  [[nodiscard]] bool usable() const { return connection_ && connection_->usable(); }
  [[nodiscard]] SessionState state() const;
  /// The current session; nullptr: none. Compare it to detect a new session.
  [[nodiscard]] const std::shared_ptr<Connection>& connection() const { return connection_; }
  /// Why no server is connected, for messages.
  [[nodiscard]] std::string seen() const;
  /// The error for calls that used this ended session.
  [[nodiscard]] Error lost_error(const Connection& connection) const;

 private:
  Awaitable<void> open(Call& call);
  Awaitable<void> resolve_again(Call& call);
  void fail_attempt(Error failure);
  void begin(const asio::any_io_executor& executor, Addresses addresses);
  void changed();

  ConnectOptions options_;
  std::vector<HostPort> servers_;
  std::string target_;
  std::shared_ptr<Connection> connection_;
  std::unique_ptr<Event> change_;           ///< happens at each change of state
  std::optional<TimePoint> opening_until_;  ///< deadline for the first connection of this session
  unsigned attempt_ = 0;                    ///< number of attempts to open a session
  TimePoint resolve_at_ = kNoDeadline;      ///< when a suspended session resolves the names of its servers again
  unsigned failed_attempt_ = 0;
  std::optional<Error> failure_;  ///< why attempt number failed_attempt_ failed, for every call that waited for it
  bool looking_up_ = false;
  bool lost_ = false;
};

}  // namespace opshost::zk
