#pragma once
// Parses and resolves the addresses of web servers.
#include <cstdint>
#include <optional>
#include <string>

namespace opshost::http {

struct Url {
  bool secure = false;
  std::string host{};
  std::uint16_t port = 0;
  std::string target{};     ///< path and query
  std::string user_info{};  ///< "name:password", unescaped; empty: none

  /// "https://h1:8443". Connections are shared per origin.
  [[nodiscard]] std::string origin() const;
  /// The Host header, without a default port.
  [[nodiscard]] std::string host_header() const;
  /// The address without user and password.
  [[nodiscard]] std::string text() const;
};

/// Throws Error("usage.argument") for anything but an http:// or https:// address.
Url parse_url(const std::string& text);

/// The target of a Location header, relative to `base`. Throws Error("http.redirect").
Url resolve_url(const Url& base, const std::string& location);

}  // namespace opshost::http
