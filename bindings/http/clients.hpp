#pragma once
// Finds or creates the HTTP client for an address, with its proxy, TLS and jump host.
#include <map>
#include <memory>
#include <string>

#include "bindings/http/request.hpp"
#include "bindings/http/url.hpp"
#include "bindings/net/http/client.hpp"

namespace opshost::http {

/// The proxy for an address, from the options or else the environment. nullopt: none.
std::optional<Url> proxy_for(const Url& url, const RequestOptions& options);

/// Returns the client for an address. Requests with equal origin and options share one. It lives as long as the loop,
/// or as long as the host in `via` is open.
std::shared_ptr<net::HttpClient> client_for(Call& call, const Url& url, const RequestOptions& options);

}  // namespace opshost::http
