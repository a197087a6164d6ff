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
  explicit Stream(Next next) : next_(std::make_shared<Next>(std::move(next))) {}

  [[nodiscard]] Awaitable<std::optional<T>> next(Call& call) const { return (*next_)(call); }

 private:
  std::shared_ptr<Next> next_;
};

}  // namespace opshost
