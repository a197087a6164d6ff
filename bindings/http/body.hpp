#pragma once
// The body of a response, decompressed if it has Content-Encoding: gzip.
#include <cstdint>
#include <memory>
#include <string>

#include "bindings/net/http/client.hpp"

namespace opshost::http {

class Body {
 public:
  /// `decompress`: false leaves every body as it was sent.
  Body(std::unique_ptr<net::HttpAnswer> answer, bool decompress);
  ~Body();
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;

  [[nodiscard]] const net::HttpHead& head() const { return answer_->head(); }
  /// True if the headers Content-Encoding and Content-Length do not describe what `read` returns.
  [[nodiscard]] bool is_decompressed() const { return gzip_ != nullptr; }

  /// The next piece, about 64KiB at most; empty at the end. Throws like HttpAnswer::read, and Error("net.protocol") for
  /// damaged or truncated gzip data.
  Awaitable<std::string> read(Call& call);
  /// Throws Error("net.too_large") as soon as the decompressed bytes exceed `limit`.
  Awaitable<std::string> read_all(Call& call, std::uint64_t limit);

 private:
  class Gzip;
  std::unique_ptr<net::HttpAnswer> answer_;
  std::unique_ptr<Gzip> gzip_;
};

}  // namespace opshost::http
