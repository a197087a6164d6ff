#pragma once
// A sequence of results in constant memory. In Lua: for line in file:lines() do ... end
#include <functional>
#include <memory>
#include <optional>

#include "host/runtime/fiber/call.hpp"

namespace opshost {

template <class T>
class Stream {
 public:
  using Next = std::function<Awaitable<std::optional<T>>(Call&)>;

  Stream() = default;
  /// `next` returns nullopt at the end, and from then on. Its captures are destroyed with the last copy of the stream.
  /// `waits_for_news`: it follows a log, events or a watch, and its call has no `timeout`. Silence is normal then, so a
  /// plain script waits for the next item without a timeout.
  explicit Stream(Next next, bool waits_for_news = false)
      : next_(std::make_shared<Next>(std::move(next))), waits_for_news_(waits_for_news) {}

  [[nodiscard]] bool waits_for_news() const { return waits_for_news_; }

  [[nodiscard]] Awaitable<std::optional<T>> next(Call& call) const { return (*next_)(call); }

 private:
  std::shared_ptr<Next> next_;
  bool waits_for_news_ = false;
};

}  // namespace opshost
