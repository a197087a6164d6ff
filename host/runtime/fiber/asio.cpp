#include "host/runtime/fiber/asio.hpp"

#include <boost/asio/impl/src.hpp>  // Asio's own functions, once for all files (BOOST_ASIO_SEPARATE_COMPILATION)

namespace opshost {

void begin_later(const asio::any_io_executor& executor, Awaitable<void> work) {
#if BOOST_VERSION > 107400
  asio::post(executor, [executor, work = std::move(work)]() mutable {
    asio::co_spawn(executor, std::move(work), asio::detached);
  });
#else
  asio::co_spawn(executor, std::move(work), asio::detached);
#endif
}

}  // namespace opshost
