#include "bindings/net/no_proxy.hpp"

#include <doctest/doctest.h>

namespace opshost::net {

TEST_CASE("no_proxy: names include their subdomains") {
  for (const char* list : {"example.com", ".example.com", "*.example.com", "a,, Example.COM. b", "*"}) {
    CAPTURE(list);
    CHECK(bypasses_proxy(list, "example.com", 80));
    CHECK(bypasses_proxy(list, "WWW.example.com.", 80));
  }
  for (const char* list : {"", ",", ".", "ample.com", "www.example.com", "example", "10.0.0.0/0"}) {
    CAPTURE(list);
    CHECK_FALSE(bypasses_proxy(list, "example.com", 80));
  }
}

TEST_CASE("no_proxy: addresses and networks") {
  for (const char* list : {"10.1.2.3", "10.0.0.0/8", "10.1.2.2/31", "10.1.2.3/32", "0.0.0.0/0", "::ffff:10.1.2.3"}) {
    CAPTURE(list);
    CHECK(bypasses_proxy(list, "10.1.2.3", 80));
  }
  for (const char* list : {"2.3", "10.1.2.0/31", "11.0.0.0/8", "10.1.2.3/33", "10.0.0.0/", "10.0.0.0/-1", "/8",
                           "10.0.0.0/4294967208", "fd00::/8"}) {
    CAPTURE(list);
    CHECK_FALSE(bypasses_proxy(list, "10.1.2.3", 80));
  }
  for (const char* list : {"fd00::1", "[FD00:0::1]", "fc00::/7", "[fd00::]/64"}) {
    CAPTURE(list);
    CHECK(bypasses_proxy(list, "fd00::1", 80));
  }
  CHECK_FALSE(bypasses_proxy("fc00::/8,0.0.0.0/0,fd00::1/129", "fd00::1", 80));
}

TEST_CASE("no_proxy: an entry with a port is only for that port") {
  for (const char* host : {"db.example.com", "10.1.2.3", "::1"}) {
    CAPTURE(host);
    const char* list = "example.com:8443,10.1.2.3:8443,[::1]:8443,:443,:";
    CHECK(bypasses_proxy(list, host, 8443));
    CHECK_FALSE(bypasses_proxy(list, host, 443));
  }
}

}  // namespace opshost::net
