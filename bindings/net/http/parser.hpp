#pragma once
// Parses one HTTP/1.1 answer incrementally.
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "bindings/net/http/message.hpp"

namespace opshost::net {

class HttpParser {
 public:
  enum class Stage : std::uint8_t { head, body, done };

  /// `has_no_body`: for the answer to a HEAD request.
  explicit HttpParser(bool has_no_body);
  ~HttpParser();
  HttpParser(HttpParser&&) noexcept;
  HttpParser& operator=(HttpParser&&) noexcept;

  /// Consumes bytes from the front of `bytes` and appends body bytes to `body`. Returns the number of consumed bytes.
  /// Pass the rest again with the next call, or it belongs to whatever follows this answer. Stops once after the head.
  /// Throws Error("net.protocol") for invalid HTTP.
  std::size_t feed(std::string_view bytes, std::string& body);
  /// Call at the end of the connection. False: the answer is incomplete.
  [[nodiscard]] bool end();

  [[nodiscard]] Stage stage() const;
  /// True once bytes of the answer have arrived.
  [[nodiscard]] bool begun() const;
  /// Valid once stage() is past head.
  [[nodiscard]] const HttpHead& head() const;
  /// True if the connection can be used for another answer.
  [[nodiscard]] bool keeps_alive() const;

 private:
  class Machine;
  std::unique_ptr<Machine> machine_;
};

}  // namespace opshost::net
