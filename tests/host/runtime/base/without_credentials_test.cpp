// What a saved plan has of a line with a password.
#include <doctest/doctest.h>

#include "host/runtime/base/secrets/without_credentials.hpp"

using opshost::without_credentials;

TEST_CASE("what follows a word for credentials is blanked") {
  CHECK(without_credentials("requirepass hunter2 and more") == "requirepass ***");
  CHECK(without_credentials("  password: hunter2") == "  password: ***");
  CHECK(without_credentials("set auth:hunter2 now") == "set auth:*** ***");
  CHECK(without_credentials("redis-cli --pass=hunter2") == "redis-cli --pass=***");
}

TEST_CASE("words that are secrets without such a word") {
  CHECK(without_credentials("mysql -uroot -phunter2 shop") == "mysql -uroot *** shop");
  CHECK(without_credentials("curl -u admin:hunter2 http://web1/") == "curl -u *** http://web1/");
  CHECK(without_credentials("dump admin/hunter2@db1") == "dump ***");
}

TEST_CASE("other lines stay as they are") {
  for (const char* line : {"", "run systemctl restart nginx", "stop the container web-1 (30 s to exit)",
                           "create the directory /etc/keys", "  two  blanks ", "http://web1:8080/x"}) {
    CHECK(without_credentials(line) == line);
  }
}
