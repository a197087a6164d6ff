#include "bindings/http/url.hpp"

#include <doctest/doctest.h>

#include "bindings/http/basic_auth.hpp"
#include "host/runtime/base/error.hpp"

using namespace opshost;
using namespace opshost::http;

namespace {
std::string refusal_of(const std::string& text) {
  try {
    parse_url(text);
  } catch (const Error& error) {
    CHECK(error.code() == "usage.argument");
    return error.message();
  }
  return "accepted";
}
}  // namespace

TEST_CASE("the parts of an address") {
  const auto url = parse_url("https://us%40er:p%3Aw@h1:8443/a/b?c=d#fragment");
  CHECK(url.secure);
  CHECK(url.host == "h1");
  CHECK(url.port == 8443);
  CHECK(url.target == "/a/b?c=d");
  CHECK(url.user_info == "us@er:p:w");
  CHECK(url.text() == "https://h1:8443/a/b?c=d");
  CHECK(parse_url("http://h1").host_header() == "h1");
  CHECK(parse_url("http://h1?q").target == "/?q");
  CHECK(parse_url("http://[::1]:80/").host_header() == "[::1]");
  CHECK(parse_url("http://[::1]:80/").origin() == "http://[::1]:80");
}

TEST_CASE("what is no address says why") {
  CHECK(refusal_of("ftp://h1/") == R"(the address "ftp://h1/" begins with neither http:// nor https://)");
  CHECK(refusal_of("http:///x") == R"(the address "http:///x" names no host)");
  CHECK(refusal_of("http://h1:0/") == R"(the address "http://h1:0/" has no port from 1 to 65535)");
  CHECK(refusal_of("http://h1/a b") ==
        R"(the address "http://h1/a b" has spaces or other bytes that must be percent-encoded (%XX))");
  CHECK(refusal_of("http://h 1/") == R"(the address "http://h 1/" has spaces or other invalid characters in its host)");
}

TEST_CASE("where a redirect leads") {
  const auto base = parse_url("https://h1:8443/a/b?c=d");
  CHECK(resolve_url(base, "/x").text() == "https://h1:8443/x");
  CHECK(resolve_url(base, "x").text() == "https://h1:8443/a/x");
  CHECK(resolve_url(base, "?y=z").text() == "https://h1:8443/a/b?y=z");
  CHECK(resolve_url(base, "//h2/x").text() == "https://h2/x");
  CHECK(resolve_url(base, "http://h3").text() == "http://h3/");
  CHECK_THROWS_AS(resolve_url(base, "http://"), Error);
  // Nor is what begins with another scheme a path.
  for (const char* other : {"file:///etc/passwd", "gopher://h3/", "javascript:alert(1)"}) {
    CHECK_THROWS_WITH_AS(
        resolve_url(base, other),
        ("https://h1:8443/a/b?c=d redirects to \"" + std::string(other) + "\", which is not an HTTP URL").c_str(),
        Error);
  }
  CHECK(resolve_url(base, "./x:y").text() == "https://h1:8443/a/x:y");
}

TEST_CASE("dots in a redirect are taken out, and what no address has is written as one") {
  const auto base = parse_url("http://h1/a/b/dots?q=/../x");
  const auto leads_to = [&](const std::string& location) { return resolve_url(base, location).text(); };
  CHECK(leads_to("../ok") == "http://h1/a/ok");
  CHECK(leads_to("../../../ok/.") == "http://h1/ok/");
  CHECK(leads_to("..") == "http://h1/a/");
  CHECK(leads_to("./x/../y?z=../w") == "http://h1/a/b/y?z=../w");
  CHECK(leads_to("http://h2/a/./b/../c") == "http://h2/a/c");
  CHECK(leads_to("/a//b/...") == "http://h1/a//b/...");
  CHECK(leads_to("?y") == "http://h1/a/b/dots?y");
  CHECK(leads_to("http://h2/\xc3\xa4 ") == "http://h2/%C3%A4");
  CHECK_THROWS_AS(leads_to("http://h\xc3\xa4/x"), Error);
  CHECK(leads_to("/two words/\xc3\xa4") == "http://h1/two%20words/%C3%A4");
}

TEST_CASE("Basic authentication") {
  CHECK(basic_auth("") == "Basic ");
  CHECK(basic_auth("a") == "Basic YQ==");
  CHECK(basic_auth("ab") == "Basic YWI=");
  CHECK(basic_auth("name:pass") == "Basic bmFtZTpwYXNz");
}
