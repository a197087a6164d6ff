#pragma once
// Changes of a node or of its children, as a stream.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/zk/operations.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::zk {

enum class ChangeType : std::uint8_t { initial, created, changed, deleted, children };
OPSHOST_ENUM(ChangeType, "The type of a change", (initial, "initial"), (created, "created"), (changed, "changed"),
             (deleted, "deleted"), (children, "children"))

struct Change {
  ChangeType type = ChangeType::initial;
  std::string path{};
  bool exists = false;
  std::optional<std::string> data{};
  std::optional<NodeStat> stat{};
  std::optional<std::vector<std::string>> children{};
  bool missed = false;
};
OPSHOST_RECORD(Change, "A change of a node or of its children",
               (type,
                "initial: the state when the watch began; created, changed, deleted: the node; children: a child was "
                "created or deleted"),
               (path, "the node"), (exists, "false: the node does not exist"), (data, "the node's data, if it exists"),
               (stat, "its versions, if it exists"),
               (children, "the names of its children, sorted, if `children` is watched"),
               (missed,
                "true: changes before this one were missed, or may have been: the versions show a gap, or the "
                "connection was lost. A node that was created and deleted again between two reads is not reported"))

struct WatchOptions {
  bool children = false;
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(WatchOptions, "What to watch",
               (children, "watch the list of children instead of the data; the watch ends when the node is deleted"),
               (timeout, "timeout for each change; by default none, but 60s in a procedure"))

/// Returns the current state first, then every change, also after a reconnect. With `children` it ends when the node is
/// deleted. Throws like Session::ask; also zk.session_expired if the session ends between two calls.
class Follower {
 public:
  /// Throws Error("usage.argument") for an invalid path.
  Follower(SessionPtr session, std::string path, bool children);

  /// nullopt at the end.
  Awaitable<std::optional<Change>> next(Call& call);
  /// False: the last state may be out of date, and no server has confirmed it yet.
  [[nodiscard]] bool is_fresh() const;

 private:
  /// The node's state at the last read, and the watch that fires when it changes.
  struct Look {
    bool exists = false;
    Stat stat{};
    std::string data{};
    std::vector<std::string> children{};
    std::shared_ptr<Watch> watch{};
    unsigned connections = 0;  ///< connection count at that read: a reconnect hides intermediate changes
  };

  Awaitable<int> await_event(Call& call);
  Awaitable<Look> look(Call& call);
  [[nodiscard]] unsigned connections() const;
  [[nodiscard]] std::optional<Change> compare(const Look& before, int event);
  [[nodiscard]] Change change(ChangeType type, bool missed) const;

  SessionPtr session_;
  std::string path_;
  bool children_;
  bool ended_ = false;
  std::optional<Look> seen_;
};

Awaitable<Stream<Change>> watch_node(Call& call, SessionPtr session, std::string path, WatchOptions options);

}  // namespace opshost::zk
