// TLS while the loop ends, as it does when a script returns and a fiber in the background still waits for a server.
#include <doctest/doctest.h>

#include <memory>

#include "bindings/net/connect.hpp"
#include "bindings/net/resolver.hpp"
#include "bindings/net/tls/tls.hpp"
#include "tests/host/support/fake_call.hpp"

namespace opshost::net {

TEST_CASE("a loop that ends frees a call that waits on TLS") {
  test::Loop::Outcome<std::unique_ptr<ByteStream>> outcome;
  std::weak_ptr<const TlsContext> held_by_call;
  {
    test::Loop loop;
    asio::ip::tcp::acceptor acceptor(loop.context, TcpEndpoint(asio::ip::make_address("127.0.0.1"), 0));
    auto stream = make_stream(loop.run(connect_tcp(loop.call(), "127.0.0.1", acceptor.local_endpoint().port())));
    auto server = acceptor.accept();
    auto context = loop.run(TlsContext::load(loop.call(), {.verify = false}));
    held_by_call = context;
    loop.spawn(start_tls(loop.call(), std::move(stream), std::move(context), "localhost"), outcome);
    loop.run_until([&server] { return server.available() > 0; });
    REQUIRE_FALSE(outcome.done);
    REQUIRE_FALSE(held_by_call.expired());
  }
  CHECK(held_by_call.expired());
}

}  // namespace opshost::net
