// Between the work of two sessions the loop handles its other events.
#include "bindings/ssh/transport/session_turns.hpp"

#include <doctest/doctest.h>
#include <sys/eventfd.h>

#include <boost/asio/posix/stream_descriptor.hpp>

#include <string>

namespace opshost::ssh {

TEST_CASE("an event during the work of one session does not wait for all the others") {
  asio::io_context io;
  const asio::any_io_executor executor = io.get_executor();
  std::string order;
  asio::posix::stream_descriptor event(io, eventfd(0, EFD_CLOEXEC));
  event.async_wait(asio::posix::stream_descriptor::wait_read, [&](const boost::system::error_code&) { order += '!'; });
  const auto work = [&](char name) {
    order += name;
    if (name == 'a') eventfd_write(event.native_handle(), 1);
  };
  asio::post(executor, [&] {
    for (const char name : std::string("abcdef")) {
      SessionTurns::of(executor).ask(executor, [&, name] { asio::post(executor, [&, name] { work(name); }); });
    }
  });
  io.run();
  CHECK(order.find('!') <= 2);
  std::erase(order, '!');
  CHECK(order == "abcdef");
}

}  // namespace opshost::ssh
