#pragma once
// Sends requests to web servers, with redirects and accepted status codes.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bindings/net/route.hpp"
#include "bindings/net/secret_text.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::http {

enum class AnyStatus : std::uint8_t { any };
OPSHOST_ENUM(AnyStatus, "Accept every status", (any, "any"))
using AcceptedStatus = std::variant<std::vector<std::int64_t>, AnyStatus>;

struct RequestOptions {
  std::map<std::string, net::SecretText> headers{};
  std::optional<net::SecretText> body{};
  Any json{};
  std::optional<std::string> body_file{};
  std::optional<std::string> user{};
  std::optional<Secret> password{};
  std::optional<Secret> token{};
  std::optional<std::map<std::string, Secret>> cookies{};
  AcceptedStatus accept = std::vector<std::int64_t>{};
  std::optional<bool> follow{};
  std::vector<std::string> follow_to{};
  Size max_body = 64_MiB;
  bool decompress = true;
  net::Via via{};
  std::optional<net::SecretText> proxy{};
  std::optional<std::string> ca_file{};
  std::optional<std::string> cert_file{};
  std::optional<std::string> key_file{};
  bool verify = true;
  Duration timeout = std::chrono::seconds(60);
  Duration connect_timeout = net::kConnectTimeout;
  bool repeatable = false;
  Any query{};
  Any form{};
};
OPSHOST_RECORD(
    RequestOptions, "Options of a request",
    (headers,
     "headers to send; they override the default headers. A redirect to another server keeps only harmless "
     "ones, like Accept"),
    (query,
     "table of parameters to add to the URL's query string, URL-encoded: strings, numbers, booleans or secrets; a list "
     "repeats "
     "its name"),
    (form, "table of fields to send as a form (application/x-www-form-urlencoded); values as for `query`"),
    (body, "text to send as the body"), (json, "table to send as a JSON body"),
    (body_file, "local file to send as the body"), (user, "user name for Basic authentication"),
    (password, "its password"), (token, "a Bearer token"),
    (cookies,
     "cookies to send, by name; {} begins a session. With this option the response has `cookies`, and a redirect "
     "keeps the cookies that it sets"),
    (accept, "status codes that count as success, or \"any\"; default is 200 to 299"),
    (follow,
     "follow redirects, at most ten; the default for get and head. With true, a change or `query` is sent again "
     "after the status 307 or 308, but only to the same server"),
    (follow_to,
     "further servers, such as \"https://vault2:8200\", that get the body, login, headers and cookies after a "
     "redirect; implies `follow`"),
    (max_body, "size limit for the response after decompression; a larger one is an error"),
    (decompress,
     "decompress a response with Content-Encoding: gzip, and drop its headers content-encoding and content-length"),
    (via, "an ssh connection or a pod to tunnel through"),
    (proxy,
     "\"http://proxy:3128\", with a login \"http://name:password@proxy:3128\", or \"none\"; default is the "
     "environment (https_proxy, http_proxy, no_proxy). no_proxy lists names, which include their "
     "subdomains, addresses, both with an optional port, and networks (\"10.0.0.0/8\")"),
    (ca_file, "PEM file of trusted CA certificates; default is the system's"),
    (cert_file, "PEM file of the client certificate"), (key_file, "PEM file of its key"),
    (verify,
     "false: skip certificate verification, which allows a man-in-the-middle attack. The journal "
     "marks every change sent this way"),
    (timeout, "timeout for the whole response; for `chunks`, for each chunk"),
    (connect_timeout, "timeout for one attempt to connect"),
    (repeatable, "for a change: true if the request is idempotent, so that a resume may send it again"))

struct Response {
  std::int64_t status = 0;
  std::string reason{};
  std::map<std::string, std::string> headers{};
  std::string body{};
  std::string url{};
  std::optional<std::vector<std::string>> set_cookie{};
  std::optional<std::map<std::string, Secret>> cookies{};
};
OPSHOST_RECORD(Response, "An HTTP response", (status, "the status code"), (reason, "the text after the status code"),
               (headers,
                "by name, in any letter case; `pairs` gives lower case. Repeated headers are joined with \", \""),
               (body, "the bytes"), (url, "the URL after redirects"),
               (set_cookie, "each Set-Cookie header by itself, with its attributes; nil if there is none"),
               (cookies, "only with the option `cookies`: those cookies, with the server's changes"))

struct Request {
  std::string method;
  net::SecretText url;  ///< of a secret one, messages and the answer show only the server
  bool observes;
};

/// Throws Error("usage.argument") for what `ask` refuses before it connects.
void check_request(const net::SecretText& url, const RequestOptions& options);

/// Throws Error with code http.status (detail: Response), http.unreachable, http.connection_lost, http.tls,
/// http.tls_file, http.protocol, http.too_large, http.redirect, http.file, usage.argument.
Awaitable<Response> ask(Call& call, Request request, RequestOptions options);

/// Returns the body in pieces as they arrive.
Awaitable<Stream<std::string>> ask_in_chunks(Call& call, Request request, RequestOptions options);

}  // namespace opshost::http
