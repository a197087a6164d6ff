#pragma once
// A lock between machines. Each client creates an ephemeral, numbered node below the lock's node; the oldest holds the
// lock. A place is given up when its session ends.
#include <memory>
#include <string>
#include <vector>

#include "bindings/zk/operations.hpp"
#include "host/runtime/fiber/pause_condition.hpp"

namespace opshost::zk {

struct Contender {
  std::string node{};
  std::string owner{};
  std::string session{};
  double since = 0;
  Duration age{};
  bool holds = false;
};
OPSHOST_RECORD(Contender, "A client that holds a lock or waits for it", (node, "its node"),
               (owner, "the name that it gave: \"root@jump1 pid 71\""),
               (session, "its session; its queue entry expires with the session"),
               (since, "when it queued, in seconds since 1970, by the leader's clock"),
               (age, "how long ago that was, by the clock of this machine"), (holds, "true: it holds the lock"))

enum class LockState : std::uint8_t { held, suspended, lost };
OPSHOST_ENUM(LockState, "The state of a lock that we hold", (held, "held"), (suspended, "suspended"), (lost, "lost"))

struct LockNews {
  LockState state = LockState::held;
  std::string why{};
};
OPSHOST_RECORD(LockNews, "A change in the state of a lock", (state, "held; suspended: no server answers; lost"),
               (why, "the reason"))

/// The places among the nodes below a lock, oldest first.
std::vector<std::string> in_order(std::vector<std::string> names);

/// One place in the queue of a lock.
class LockPlace : public fiber::PauseCondition {
 public:
  LockPlace(SessionPtr session, std::string lock, std::string node, std::string token)
      : session_(std::move(session)),
        connection_(session_->connection()),
        lock_(std::move(lock)),
        node_(std::move(node)),
        token_(std::move(token)) {}

  [[nodiscard]] std::string node() const { return node_; }
  /// Fencing token: it grows with every holder. Pass it to the resource that the lock protects, so that it can refuse
  /// an older holder. As text it sorts in the same order.
  [[nodiscard]] std::string token() const { return token_; }

  /// True if the servers may have given the lock to the next client while this process stood still. wait_news then
  /// reports the lock's state.
  bool in_doubt() override;

  /// Waits for our turn. Throws zk.lock_lost if our place is gone, zk.timeout naming the client ahead of us.
  Awaitable<void> wait_turn(Call& call);
  /// Waits until the state differs from `known`.
  Awaitable<LockNews> wait_news(Call& call, LockState known);
  /// Releases the place. Throws zk.lock_left if its node may still exist, zk.lock_lost if the session ended.
  Awaitable<void> leave(Call& call);

 private:
  [[nodiscard]] bool session_ended() const;
  [[nodiscard]] Error lost_error(const std::string& why) const;
  Awaitable<void> wait_for(Call& call, std::string node);
  enum class Own : std::uint8_t { there, gone, unknown };

  [[nodiscard]] bool served() const;
  [[nodiscard]] TimePoint lost_at() const { return connection_->last_served() + connection_->session_timeout(); }
  Awaitable<void> until_served(Call& call);
  /// Reads our node and sets own_ if it exists. Unknown: the connection broke meanwhile.
  Awaitable<Own> watch_own(Call& call);

  SessionPtr session_;
  std::shared_ptr<Connection> connection_;  ///< the session that owns the place
  std::string lock_;
  std::string node_;
  std::string token_;
  std::shared_ptr<Watch> own_;  ///< watch on our node, set again after each connection
  bool doubted_ = false;        ///< true after a standstill, until wait_news has reported it
  bool over_ = false;           ///< being released: it protects nothing any more
};

/// "root@jump1 pid 71": how other clients see us.
std::string default_owner();

/// Joins the end of the queue. Creates the lock's node if it is missing. Throws zk.lock_left if a place may have been
/// created whose full name is unknown; otherwise like create_node.
Awaitable<std::shared_ptr<LockPlace>> enter_lock(Call& call, SessionPtr session, std::string lock, std::string owner,
                                                 std::optional<Acl> acl);
/// Holder first. Empty if the lock's node does not exist.
Awaitable<std::vector<Contender>> contenders_of(Call& call, SessionPtr session, std::string lock);

}  // namespace opshost::zk
