#pragma once
// A bidirectional byte stream over any transport: TCP, a Unix socket, TLS, a channel of an SSH connection.
#include <boost/asio/async_result.hpp>
#include <boost/asio/buffer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "host/runtime/fiber/call.hpp"

namespace opshost::net {

using ErrorCode = boost::system::error_code;

/// Belongs to the loop's thread. At most one read and one write may be in progress.
class ByteStream {
 public:
  /// Called once, never from inside the function that started the operation.
  using Done = std::function<void(ErrorCode, std::size_t)>;

  ByteStream() = default;
  ByteStream(const ByteStream&) = delete;
  ByteStream& operator=(const ByteStream&) = delete;
  virtual ~ByteStream() = default;

  [[nodiscard]] virtual asio::any_io_executor executor() = 0;
  /// Reads at least one byte; asio::error::eof at the end of the stream.
  virtual void read_some(asio::mutable_buffer into, Done done) = 0;
  /// Writes at least one byte of a buffer that is not empty.
  virtual void write_some(asio::const_buffer from, Done done) = 0;
  /// Ends our side of the stream; reading continues. Errors appear in the next operation.
  virtual void end_writing() = 0;
  /// Closes both directions at once, without waiting. Operations in progress end with operation_aborted.
  virtual void close() noexcept = 0;
};

/// Closes the stream when the call is stopped, which ends the operations in progress.
[[nodiscard]] StopToken::Reaction close_on_stop(Call& call, ByteStream& stream);

/// Reads at least one byte; 0 at the end. Throws lost_connection(...).
Awaitable<std::size_t> read_some(ByteStream& stream, asio::mutable_buffer into);
/// Returns when everything is written. Throws lost_connection(...).
Awaitable<void> write_all(ByteStream& stream, asio::const_buffer from);

}  // namespace opshost::net
