#include "bindings/http/request.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "bindings/http/basic_auth.hpp"
#include "bindings/http/body.hpp"
#include "bindings/http/clients.hpp"
#include "bindings/http/cookies.hpp"
#include "bindings/http/fields.hpp"
#include "bindings/net/http/file_body.hpp"
#include "bindings/net/named_error.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/secrets/revealed.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::http {

namespace {

constexpr int kMostRedirects = 10;
constexpr std::size_t kShownBody = 300;

bool names(const net::HttpHeaders& headers, const std::string& wanted) {
  return std::any_of(headers.begin(), headers.end(),
                     [&](const auto& header) { return lower_case(header.first) == wanted; });
}

/// Headers that only the client sets, because they have to match the bytes it sends.
constexpr std::array<std::string_view, 5> kOwnHeaders{"connection", "content-length", "te", "transfer-encoding",
                                                      "upgrade"};
/// Headers without secrets. A redirect to another server drops all others.
constexpr std::array<std::string_view, 9> kHarmlessHeaders{
    "accept",        "accept-encoding", "accept-language", "cache-control", "if-modified-since",
    "if-none-match", "pragma",          "range",           "user-agent"};

bool has_json(const RequestOptions& options) { return !options.json.is_null(); }

Cookies cookies_of(const RequestOptions& options) {
  Cookies cookies;
  if (!options.cookies) return cookies;
  for (const auto& [name, value] : *options.cookies) cookies[name] = value.reveal();
  return cookies;
}

void check(const RequestOptions& options) {
  const int bodies = int{options.body.has_value()} + int{has_json(options)} + int{options.body_file.has_value()};
  if (bodies > 1) throw Error("usage.argument", "body, json and body_file exclude each other");
  if (!options.form.is_null() && bodies > 0) throw Error("usage.argument", "form excludes body, json and body_file");
  encode_fields(options.form, "form");
  if (options.user && options.token) throw Error("usage.argument", "user and token exclude each other");
  if (options.password && !options.user) throw Error("usage.argument", "password is given without user");
  if (options.follow == false && !options.follow_to.empty())
    throw Error("usage.argument", "follow = false and follow_to exclude each other");
  for (const auto& server : options.follow_to) {
    if (parse_url(server).target == "/") continue;
    throw Error("usage.argument", "follow_to takes servers without a path, such as " + parse_url(server).origin());
  }
  for (const auto& [name, value] : options.headers) {
    if (options.cookies && lower_case(name) == "cookie")
      throw Error("usage.argument", "cookies and the header Cookie exclude each other");
    if (!std::ranges::contains(kOwnHeaders, lower_case(name))) continue;
    throw Error("usage.argument",
                "the header " + describe(Value(name)) + " controls the transfer, so opshost sets it: leave it out");
  }
}

/// Object stores and Apache also send Content-Encoding: gzip for a stored .tar.gz, whose checksum is that of the
/// compressed bytes.
bool is_archive(const Url& url, const net::HttpHead& head) {
  const std::string* header = head.header("Content-Type");
  const auto type = header == nullptr ? std::string() : lower_case(*header);
  const auto path = url.target.substr(0, url.target.find('?'));
  const bool has_name = (path.ends_with(".gz") || path.ends_with(".tgz")) && !type.contains("json");
  return has_name || type.contains("gzip");
}

void refuse_ignored(const Url& url, const RequestOptions& options) {
  const auto refuse = [&url](const std::string& option, const char* why) {
    throw Error("usage.argument", "`" + option + "` has no effect, because " + why).on(url.origin());
  };
  if (!url.secure && options.ca_file) refuse("ca_file", "http:// is not encrypted; use https://");
  if (!url.secure && options.cert_file) refuse("cert_file", "http:// is not encrypted; use https://");
  if (options.ca_file && !options.verify)
    refuse("ca_file", "verify = false accepts every certificate; omit one of them");
  if (options.key_file && !options.cert_file) refuse("key_file", "cert_file is not given; give both");
  const auto is_login = [](const auto& header) { return lower_case(header.first) == "authorization"; };
  if ((options.token || options.user) && std::any_of(options.headers.begin(), options.headers.end(), is_login))
    refuse(options.token ? "token" : "user", "`headers` has Authorization; omit one of them");
}

bool is_redirect(unsigned status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

/// True if the server asks for the same request at another URL. After 301 to 303 it may have carried it out.
bool is_repeat_request(std::int64_t status) { return status == 307 || status == 308; }

/// True if the server reports that it changed nothing.
bool is_refusal(std::int64_t status) { return status >= 400 && status < 500; }

bool accepts(const RequestOptions& options, std::int64_t status) {
  const auto* statuses = std::get_if<std::vector<std::int64_t>>(&options.accept);
  if (statuses == nullptr) return true;
  if (statuses->empty()) return status >= 200 && status < 300;
  return std::find(statuses->begin(), statuses->end(), status) != statuses->end();
}

net::HttpHeaders headers_of(const RequestOptions& options, const Url& url, bool is_trusted, const Cookies& cookies) {
  net::HttpHeaders headers;
  for (const auto& [name, value] : options.headers) {
    // Headers for one server are not sent to another one it redirects to.
    if (!is_trusted && !std::ranges::contains(kHarmlessHeaders, lower_case(name))) continue;
    headers.emplace_back(name, net::reveal(value));
  }
  if (is_trusted && !cookies.empty()) headers.emplace_back("Cookie", cookie_header(cookies));
  if (is_trusted && !names(headers, "authorization")) {
    if (options.token) {
      headers.emplace_back("Authorization", "Bearer " + options.token->reveal());
    } else if (options.user) {
      const std::string password = options.password ? options.password->reveal() : std::string();
      headers.emplace_back("Authorization", basic_auth(*options.user + ":" + password));
    } else if (!url.user_info.empty()) {
      headers.emplace_back("Authorization", basic_auth(url.user_info));
    }
  }
  if (!names(headers, "user-agent")) headers.emplace_back("User-Agent", "opshost/" + std::string(build_info().version));
  if (!names(headers, "accept")) headers.emplace_back("Accept", "*/*");
  if (has_json(options) && !names(headers, "content-type")) headers.emplace_back("Content-Type", "application/json");
  if (!options.form.is_null() && !names(headers, "content-type"))
    headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  return headers;
}

/// The error for a secret address does not quote it.
Url parsed(const net::SecretText& text) {
  if (!net::is_secret(text)) return parse_url(net::reveal(text));
  try {
    auto url = parse_url(net::reveal(text));
    net::request_head({.method = "GET", .target = url.target}, "server");
    return url;
  } catch (const Error&) {
    throw Error("usage.argument",
                "the secret (" + std::get<Secret>(text).origin() +
                    ") is not a valid http:// or https:// address; check it for blanks and line breaks");
  }
}

class Exchange {
 public:
  Exchange(Call& call, Request request, const RequestOptions& options)
      : call_(call),
        request_(std::move(request)),
        options_(options),
        url_(parsed(request_.url)),
        first_(url_),
        cookies_(cookies_of(options)) {
    check(options_);
    refuse_ignored(url_, options_);
  }

  [[nodiscard]] const Url& url() const { return url_; }

  /// Returns the head of the answer, after redirects. `lasts`: the body is read over many calls.
  Awaitable<std::shared_ptr<Body>> send(bool lasts) {
    for (int redirects = 0;; ++redirects) {
      auto answer = co_await send_once(lasts);
      const std::string* location = answer->head().header("Location");
      take_cookies(answer->head());
      if (location == nullptr || !follows(answer->status(), *location)) {
        const bool decompress = options_.decompress && request_.method != "HEAD" && !is_archive(url_, answer->head());
        co_return std::make_shared<Body>(std::move(answer), decompress);
      }
      if (redirects == kMostRedirects) {
        throw Error("http.redirect", shown(first_) + " redirects more than ten times, last to " +
                                         (net::is_secret(request_.url) ? "***" : describe(Value(*location))))
            .on(url_.origin());
      }
      auto next = resolve_url(url_, *location);
      if (url_.secure && !next.secure) {
        throw Error("http.redirect", shown(url_) + " redirects from https to plain " + shown(next) +
                                         ": request that URL directly if this is intended")
            .on(url_.origin());
      }
      // Credentials in the address apply to the whole server.
      if (is_trusted(next)) next.user_info = first_.user_info;
      earlier_.push_back(url_.text());
      url_ = std::move(next);
    }
  }

  Awaitable<std::string> read_all(Body& answer) {
    std::optional<Error> failed;
    try {
      auto body = co_await answer.read_all(call_, options_.max_body.bytes);
      co_return body;
    } catch (const Error& error) {
      failed = net::named_error("http", error, url_.origin());
    }
    failed->set_maybe_applied(!request_.observes);
    throw *failed;
  }

  Response response_of(const Body& answer, std::string body) const {
    Response response{.status = answer.head().status, .reason = answer.head().reason, .body = std::move(body)};
    for (const auto& [name, value] : answer.head().headers) {
      auto& known = response.headers[lower_case(name)];
      known += (known.empty() ? "" : ", ") + value;
      if (lower_case(name) != "set-cookie") continue;
      if (!response.set_cookie) response.set_cookie.emplace();
      response.set_cookie->push_back(value);
    }
    if (options_.cookies) {
      // Values such as "default" are ordinary words elsewhere.
      const UnregisteredSecrets scope;
      auto& cookies = response.cookies.emplace();
      for (const auto& [name, value] : cookies_) cookies.emplace(name, Secret(value, "the cookie " + name));
    }
    if (answer.is_decompressed()) {
      response.headers.erase("content-encoding");
      response.headers.erase("content-length");
    }
    response.url = shown(url_);
    return response;
  }

  void throw_unless_accepted(const Response& response) const {
    if (accepts(options_, response.status)) return;
    std::string message =
        request_.method + " " + shown(url_) + " was answered with status " + std::to_string(response.status);
    if (!response.reason.empty()) message += " " + one_line(response.reason, 80);
    const auto location = response.headers.find("location");
    if (is_redirect(static_cast<unsigned>(response.status)) && location != response.headers.end()) {
      message += describe_redirect(response.status, location->second);
    } else if (!response.body.empty()) {
      message += ": " + one_line(response.body, kShownBody);
    }
    throw Error("http.status", message)
        .on(url_.origin())
        .retryable(response.status == 503 || response.status == 429)
        .maybe_applied(!request_.observes && !is_refusal(response.status))
        .with(value_of(response));
  }

 private:
  [[nodiscard]] bool is_plain_read() const { return request_.method == "GET" || request_.method == "HEAD"; }

  /// True for a server that the script has named.
  [[nodiscard]] bool is_trusted(const Url& url) const {
    const auto is_named = [&url](const std::string& server) { return parse_url(server).origin() == url.origin(); };
    return url.origin() == first_.origin() || std::ranges::any_of(options_.follow_to, is_named);
  }

  /// nullopt: it is not an HTTP URL.
  [[nodiscard]] std::optional<Url> target_of(const std::string& location) const {
    try {
      return resolve_url(url_, location);
    } catch (const Error&) {
      return std::nullopt;
    }
  }

  /// Why a request other than GET and HEAD is not sent to `next`; empty if it is.
  [[nodiscard]] std::string obstacle(const Url& next) const {
    if (url_.secure && !next.secure) return "a redirect from https to plain http is not followed";
    if (next.text() == url_.text() || std::ranges::contains(earlier_, next.text()))
      return "the request was sent there already";
    if (!is_trusted(next)) return "to send the request there too, give follow_to = { \"" + next.origin() + "\" }";
    return options_.follow.value_or(!options_.follow_to.empty()) ? ""
                                                                 : "to send the request there too, give follow = true";
  }

  [[nodiscard]] bool follows(unsigned status, const std::string& location) const {
    if (is_plain_read()) return is_redirect(status) && options_.follow.value_or(true);
    const auto next = target_of(location);
    return is_repeat_request(status) && !accepts(options_, status) && next && obstacle(*next).empty();
  }

  [[nodiscard]] std::string describe_redirect(std::int64_t status, const std::string& location) const {
    auto next = target_of(location);
    if (!next) return ", and a Location that is not an HTTP URL";
    const auto advice = !is_plain_read() && is_repeat_request(status)
                            ? obstacle(*next)
                            : "if that is expected, add " + std::to_string(status) + " to `accept`";
    // The query may have a token or a signature.
    next->target.resize(std::min(next->target.find('?'), next->target.size()));
    return ", a redirect to " + shown(*next) + "; " + advice;
  }

  void take_cookies(const net::HttpHead& head) {
    if (!options_.cookies || !is_trusted(url_)) return;
    for (const auto& [name, value] : head.headers) {
      if (lower_case(name) == "set-cookie") take_cookie(cookies_, value, std::chrono::system_clock::now());
    }
  }

  [[nodiscard]] std::string shown(const Url& url) const {
    return net::is_secret(request_.url) ? url.origin() + "/***" : url.text();
  }

  Awaitable<std::unique_ptr<net::HttpAnswer>> send_once(bool lasts) {
    std::optional<Error> failed;
    try {
      auto request = co_await http_request(lasts);
      if (!request_.observes && url_.secure && !options_.verify) call_.note("unverified", url_.origin());
      call_.saw(request_.method + " " + shown(url_) + " was not answered yet");
      const auto client = client_for(call_, url_, options_);
      auto answer = co_await client->send(call_, std::move(request));
      co_return answer;
    } catch (const Error& error) {
      failed = net::named_error("http", error, url_.origin());
    }
    throw *failed;
  }

  Awaitable<net::HttpRequest> http_request(bool lasts) {
    net::HttpRequest request{
        .method = request_.method, .target = url_.target, .observes = request_.observes, .lasts = lasts};
    // A proxy for plain HTTP needs the whole address in the request.
    const auto proxy = url_.secure ? std::nullopt : proxy_for(url_, options_);
    if (proxy) request.target = url_.text();
    request.headers = headers_of(options_, url_, is_trusted(url_), cookies_);
    if (proxy && !proxy->user_info.empty()) {
      request.headers.emplace_back("Proxy-Authorization", basic_auth(proxy->user_info));
    }
    if (options_.body) request.body = net::reveal(*options_.body);
    if (has_json(options_)) request.body = json_text(revealed(options_.json));
    if (!options_.form.is_null()) request.body = encode_fields(options_.form, "form");
    if (options_.body_file) {
      const auto file = co_await net::open_file_body(call_, *options_.body_file);
      request.body_source = file.next;
      request.body_size = file.size;
    }
    co_return request;
  }

  Call& call_;
  Request request_;
  const RequestOptions& options_;
  Url url_;
  const Url first_;
  std::vector<std::string> earlier_;  ///< the URLs that have redirected
  Cookies cookies_;
};

Awaitable<std::optional<std::string>> next_chunk(Call& call, std::shared_ptr<Body> answer, std::string origin) {
  std::optional<Error> failed;
  try {
    auto piece = co_await answer->read(call);
    if (piece.empty()) co_return std::nullopt;
    co_return piece;
  } catch (const Error& error) {
    failed = net::named_error("http", error, origin);
  }
  throw *failed;
}

}  // namespace

void check_request(const net::SecretText& url, const RequestOptions& options) {
  const auto address = parsed(with_query(url, options.query));
  check(options);
  refuse_ignored(address, options);
  proxy_for(address, options);
  net::request_head(
      {.method = "POST", .target = address.target, .headers = headers_of(options, address, true, cookies_of(options))},
      "server");
}

Awaitable<Response> ask(Call& call, Request request, RequestOptions options) {
  request.url = with_query(request.url, options.query);
  Exchange exchange(call, std::move(request), options);
  const auto answer = co_await exchange.send(false);
  auto body = co_await exchange.read_all(*answer);
  auto response = exchange.response_of(*answer, std::move(body));
  exchange.throw_unless_accepted(response);
  co_return response;
}

Awaitable<Stream<std::string>> ask_in_chunks(Call& call, Request request, RequestOptions options) {
  request.url = with_query(request.url, options.query);
  Exchange exchange(call, std::move(request), options);
  const auto answer = co_await exchange.send(true);
  if (!accepts(options, answer->head().status)) {
    auto body = co_await exchange.read_all(*answer);
    exchange.throw_unless_accepted(exchange.response_of(*answer, std::move(body)));
  }
  const std::string origin = exchange.url().origin();
  co_return Stream<std::string>([answer, origin](Call& step) -> Awaitable<std::optional<std::string>> {
    return next_chunk(step, answer, origin);
  });
}

}  // namespace opshost::http
