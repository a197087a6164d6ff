#pragma once
// Watches on the servers. The library sets a watch again after a reconnect, and reports it once.
#include <zookeeper/zookeeper.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::zk {

class Watches;

/// A watch on one node (data, creation, deletion) or on its children.
class Watch : public std::enable_shared_from_this<Watch> {
 public:
  enum class Kind : std::uint8_t { node, children };

  Watch(const asio::any_io_executor& executor, Watches& home, Kind kind, std::string path)
      : changed_(executor), home_(home), kind_(kind), path_(std::move(path)) {}

  [[nodiscard]] bool fired() const { return fired_; }
  /// The event that the server sent, such as ZOO_DELETED_EVENT. 0 before that, and if the library lost the watch.
  [[nodiscard]] int event() const { return event_; }
  /// The session of this watch has ended: it will never fire.
  [[nodiscard]] bool orphaned() const { return orphaned_; }
  /// `react` runs once when the watch fires. A second call replaces the first.
  void on_fire(std::function<void()> react) { react_ = std::move(react); }
  /// Waits until the watch fires, is orphaned, or the call is stopped.
  static Awaitable<void> wait(Call& call, std::shared_ptr<Watch> watch);

  /// Callback for zoo_aw...; the context is the Watch.
  static void on_event(zhandle_t* handle, int type, int state, const char* path, void* context);

 private:
  friend class Watches;
  void fire();

  Event changed_;
  Watches& home_;
  Kind kind_;
  std::string path_;
  bool fired_ = false;
  int event_ = 0;
  bool orphaned_ = false;
  std::function<void()> react_;
};

/// The watches of one session.
class Watches {
 public:
  explicit Watches(asio::any_io_executor executor) : executor_(std::move(executor)) {}
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;
  ~Watches() { orphan_all(); }

  /// A watch that is set and has not fired yet, or nullptr. It fires on any change after a read that starts now.
  std::shared_ptr<Watch> find(Watch::Kind kind, const std::string& path) const;
  /// Creates a watch to pass to the library with a read. It is kept until it fires, because the library holds its
  /// address.
  std::shared_ptr<Watch> add(Watch::Kind kind, const std::string& path);
  /// The read succeeded: the servers have the watch.
  void is_set(const std::shared_ptr<Watch>& watch);
  /// The read failed: the library has dropped the watch.
  void forget(const std::shared_ptr<Watch>& watch);
  /// The library lost all watches with its handle: their waiters have to read again.
  void fire_all();
  /// Makes all waiters read again, while the library keeps its watches.
  void fire_set();
  /// The session has ended.
  void orphan_all();

 private:
  friend class Watch;
  using Key = std::pair<Watch::Kind, std::string>;

  asio::any_io_executor executor_;
  std::set<std::shared_ptr<Watch>> kept_;
  std::map<Key, std::shared_ptr<Watch>> set_;
};

}  // namespace opshost::zk
