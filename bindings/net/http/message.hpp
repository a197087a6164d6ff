#pragma once
// HTTP/1.1 requests and answers as data, and the text of a request's head.
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host/runtime/fiber/call.hpp"

namespace opshost::net {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
  std::string method = "GET";
  std::string target = "/";  ///< path and query, escaped
  HttpHeaders headers{};     ///< all except Content-Length and Transfer-Encoding; Host replaces the client's
  std::string body{};
  /// Alternative to `body`: returns the content in pieces, an empty one at the end. Sent in chunks, unless `body_size`
  /// gives the length. A longer content is then cut off; a shorter one is Error("net.file").
  std::function<Awaitable<std::string>(Call&)> body_source{};
  std::optional<std::uint64_t> body_size{};
  /// True for a read: it may be sent again if a kept connection turns out to be dead.
  bool observes = true;
  /// For long answers, such as a followed log. The request gets a connection of its own, beside the shared ones.
  bool lasts = false;
  /// For requests that may take long, such as stopping a container. After a second the request no longer counts against
  /// the limit of shared connections, so it does not delay others.
  bool slow = false;
};

struct HttpHead {
  unsigned status = 0;
  std::string reason{};
  HttpHeaders headers{};

  /// The first header with this name, ignoring case; nullptr: none.
  [[nodiscard]] const std::string* header(std::string_view name) const;
};

/// Escapes `text` for one path segment or one query value: all but letters, digits and "-._~" becomes %XX.
std::string percent_encoded(std::string_view text);

/// The start line and headers as sent. `host` is the Host header. Throws Error("usage.argument") for a method, target
/// or header with a line break or other invalid bytes.
std::string request_head(const HttpRequest& request, const std::string& host);

}  // namespace opshost::net
