#include <ares.h>

#include "bindings/http/request.hpp"
#include "bindings/net/named_error.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/json/document.hpp"
#include "host/runtime/json/to_lua.hpp"

namespace opshost::http {

namespace {

using namespace lua;

Awaitable<Response> get(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "GET", .url = std::move(url), .observes = true}, std::move(options));
}
Awaitable<Response> head(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "HEAD", .url = std::move(url), .observes = true}, std::move(options));
}
Awaitable<Response> post(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "POST", .url = std::move(url), .observes = false}, std::move(options));
}
Awaitable<Response> put(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "PUT", .url = std::move(url), .observes = false}, std::move(options));
}
Awaitable<Response> patch(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "PATCH", .url = std::move(url), .observes = false}, std::move(options));
}
Awaitable<Response> delete_resource(Call& call, net::SecretText url, RequestOptions options) {
  return ask(call, {.method = "DELETE", .url = std::move(url), .observes = false}, std::move(options));
}
Awaitable<json::Document> get_json(Call& call, net::SecretText url, RequestOptions options) {
  options.headers.try_emplace("Accept", "application/json");
  auto response = co_await get(call, url, std::move(options));
  co_return json::Document{.text = std::move(response.body), .nulls = json::Nulls::keep, .target = response.url};
}
Awaitable<Stream<std::string>> chunks(Call& call, net::SecretText url, RequestOptions options) {
  return ask_in_chunks(call, {.method = "GET", .url = std::move(url), .observes = true}, std::move(options));
}

const Raises kRaises{"http.status",   "http.unreachable", "http.connection_lost", "http.tls",  "http.tls_file",
                     "http.protocol", "http.too_large",   "http.redirect",        "http.file", "http.permission"};

void declare(Module& module) {
  module.subject("web server");
  module.reads(Reach::anything);
  module.doc(
      "Sends HTTP and HTTPS requests. Certificates and host names are verified; connections are reused; `get` and "
      "`head` follow redirects. Proxies come from the environment (https_proxy, http_proxy, no_proxy); `via` goes "
      "through an ssh connection. `post`, `put`, `patch` and `delete` are changes and sent only once.");
  module.example(
      "local http = require \"http\"\n"
      "local ops = require \"ops\"\n"
      "local _, err = ops.try(function() return http.get(\"http://127.0.0.1:9/\", { proxy = \"none\" }) end, { "
      "\"http.*\" })\n"
      "print(err.code)");
  module
      .observe("get", get,
               {{"url", "the address; a secret if it contains a token"}, {"options", "headers, certificates, proxy"}},
               "Fetch a document", kRaises, Returns{"the answer"})
      .observe("head", head,
               {{"url", "the address; a secret if it contains a token"}, {"options", "headers, certificates, proxy"}},
               "Fetch only the status and headers of a document", kRaises, Returns{"the answer, with an empty body"})
      .observe("get_json", get_json,
               {{"url", "the address; a secret if it contains a token"}, {"options", "headers, certificates, proxy"}},
               "Fetch a JSON document", kRaises, Raises{"data.syntax"}, Returns{"its content, with null as ops.null"})
      .observe("chunks", chunks,
               {{"url", "the address; a secret if it contains a token"}, {"options", "headers, certificates, proxy"}},
               "Fetch a document in pieces, for documents of any size", kRaises)
      .change(
          "post", post,
          {{"url", "the address; a secret if it contains a token"}, {"options", "body, headers, certificates, proxy"}},
          "Send something", Says{"post to {url}[: {json}]"}, SendsFile{2, "body_file"}, kRaises,
          Touches{"web server", 1}, Returns{"the answer"}, Reach::anything, Checks{&check_request})
      .change(
          "put", put,
          {{"url", "the address; a secret if it contains a token"}, {"options", "body, headers, certificates, proxy"}},
          "Create or replace a document", Says{"put a document to {url}[: {json}]"}, SendsFile{2, "body_file"}, kRaises,
          Touches{"web server", 1}, Returns{"the answer"}, Reach::anything, Checks{&check_request})
      .change(
          "patch", patch,
          {{"url", "the address; a secret if it contains a token"}, {"options", "body, headers, certificates, proxy"}},
          "Change something", Says{"change {url} (PATCH)[: {json}]"}, SendsFile{2, "body_file"}, kRaises,
          Touches{"web server", 1}, Returns{"the answer"}, Reach::anything, Checks{&check_request})
      .destroy("delete", delete_resource,
               {{"url", "the address; a secret if it contains a token"}, {"options", "headers, certificates, proxy"}},
               "Delete something", Says{"delete {url}"}, kRaises, Touches{"web server", 1}, Returns{"the answer"},
               Reach::anything, Checks{&check_request});
  module.error<Response>("http.status", "the server answered with a status that `accept` does not list",
                         "read the server's answer in the message; add the status to `accept` if it is expected");
  module.error("http.unreachable", "no connection to the server", "check that the server runs, and its host and port");
  module.error("http.permission", "the operating system does not allow the connection",
               "run opshost as a user that is allowed to");
  module.error("http.connection_lost", "the connection was lost before the answer was complete",
               "retry a read; for a change check err.maybe_applied first");
  module.error<net::TlsRefusal>(
      "http.tls", "the TLS connection failed",
      "correct the certificate that the message names; err.detail.problem has the kind of problem");
  module.error("http.tls_file", "the client certificate, its key or the file of authorities cannot be used",
               "correct the file that the message names");
  module.error("http.protocol", "the answer is not valid HTTP, or ends too early",
               "check which program listens on that port");
  module.error("http.too_large", "the answer is larger than max_body", "raise max_body, or use `chunks`");
  module.error("http.redirect", "the server redirects to an address that is not followed automatically",
               "request the address in the message directly");
  module.error("http.file", "a local file cannot be read", "correct the path");
  module.error("http.timeout", "no answer within `timeout`", "use a longer `timeout`, or check why the server is slow");
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"http", "Requests to web servers", declare}},
          .libraries = {{"c-ares", [] { return std::string(ares_version(nullptr)); }}}};
}

}  // namespace opshost::http
