#include "bindings/net/relay.hpp"

#include <array>
#include <utility>

#include "host/runtime/fiber/event.hpp"

namespace opshost::net {

namespace {

struct Pair {
  std::unique_ptr<ByteStream> one;
  std::unique_ptr<ByteStream> other;
  std::function<void(const Error&)> failed;
  void close() const {
    one->close();
    other->close();
  }
};

Awaitable<void> carry(std::shared_ptr<Pair> pair, ByteStream& from, ByteStream& to) {
  const auto buffer = std::make_unique<std::array<char, 32U * 1024U>>();
  try {
    for (;;) {
      const std::size_t size = co_await read_some(from, asio::buffer(*buffer));
      if (size == 0) break;
      co_await write_all(to, asio::buffer(buffer->data(), size));
    }
    to.end_writing();
  } catch (const Error& error) {
    if (pair->failed) pair->failed(error);
    pair->close();  // both sides see the connection break, as without a relay
  }
}

}  // namespace

Awaitable<void> relay(Call& call, std::unique_ptr<ByteStream> one, std::unique_ptr<ByteStream> other,
                      std::function<void(const Error&)> failed) {
  const auto pair = std::make_shared<Pair>(Pair{std::move(one), std::move(other), std::move(failed)});
  // Both at once: where opshost ends now, a side that is still open would keep the other one.
  const auto reaction = call.stop().on_stop([pair] { pair->close(); });
  const auto executor = co_await asio::this_coro::executor;
  Event back(executor);
  const auto done = std::make_shared<bool>(false);
  asio::co_spawn(executor, carry(pair, *pair->other, *pair->one), [&back, done](const std::exception_ptr&) {
    *done = true;
    back.notify();
  });
  co_await carry(pair, *pair->one, *pair->other);
  if (!*done) co_await back.wait();
  pair->close();
}

}  // namespace opshost::net
