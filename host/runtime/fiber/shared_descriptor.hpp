#pragma once
// Lets the loop wait for a descriptor that other processes share, such as the terminal.
#include <fcntl.h>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "host/runtime/fiber/asio.hpp"

namespace opshost {

/// A copy of the descriptor, only for async_wait. Asio sets O_NONBLOCK before its first wait, which would also change
/// the descriptor of the user's shell, and stay after opshost has ended. So this lets Asio set the flag now, and clears
/// it.
inline asio::posix::stream_descriptor copy_for_waiting(const asio::any_io_executor& executor, int descriptor) {
  asio::posix::stream_descriptor copy(executor, fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
  const int flags = fcntl(descriptor, F_GETFL);
  boost::system::error_code failed;
  copy.native_non_blocking(true, failed);
  if (!failed && flags >= 0) fcntl(descriptor, F_SETFL, flags);
  return copy;
}

}  // namespace opshost
