#pragma once
// One HTTP connection. A read is always pending, so the end of an idle connection is noticed at once.
#include <memory>
#include <string>
#include <string_view>

#include "bindings/net/byte_stream.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::net {

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  explicit HttpConnection(std::unique_ptr<ByteStream> stream);

  [[nodiscard]] ByteStream& stream() { return *stream_; }

  /// Starts reading ahead, at most kReadAhead bytes.
  void read_ahead();
  /// True if the connection can carry another request: nothing arrived since the last answer, and it has not ended.
  [[nodiscard]] bool is_fresh() const { return !ended_ && unread_.empty(); }

  /// Received bytes that were not consumed yet.
  [[nodiscard]] std::string_view unread() const { return std::string_view(unread_).substr(0, unread_.size()); }
  void consume(std::size_t bytes) { unread_.erase(0, bytes); }
  /// Waits for more bytes; false at the end. Throws lost_connection(...).
  Awaitable<bool> more();
  [[nodiscard]] bool ended() const { return ended_; }
  /// The error that ended the connection; none after an orderly end.
  [[nodiscard]] const ErrorCode& failure() const { return failure_; }

  void close() noexcept;

  static constexpr std::size_t kReadAhead = 64U << 10U;

 private:
  void arrived(const ErrorCode& error, std::size_t bytes);

  std::unique_ptr<ByteStream> stream_;
  std::string unread_;
  std::string incoming_;
  Event change_;
  ErrorCode failure_;
  bool reading_ = false;
  bool ended_ = false;
};

}  // namespace opshost::net
