// What a saved plan stores only as a digest.
#include <doctest/doctest.h>

#include <string>

#include "host/runtime/base/secrets/credentials.hpp"

using opshost::recorded_line;
using opshost::speaks_of_credentials;

TEST_CASE("credentials: names of files") {
  for (const auto* path : {"/root/.pgpass", "/etc/app/secrets.yml", "/srv/.env", "/etc/shadow", "/root/.netrc",
                           "/etc/ssl/private/web.pem", "/home/a/.aws/credentials"}) {
    CAPTURE(path);
    CHECK(speaks_of_credentials(path));
  }
  CHECK_FALSE(speaks_of_credentials("/etc/mysql/conf.d/limits.cnf"));
}

TEST_CASE("credentials: a line that looks like a secret") {
  for (const std::string line : {"root:$6$saltsalt$abcdefghijklmnop./:19000:0:",
                                 "x = ghp_16C7e42F292c6912E7710c838347Ae178B4a", "x = Gh7$kL9q"}) {
    CAPTURE(line);
    CHECK(recorded_line(line + "\n") == "***\n");
  }
  for (const std::string line : {"", "\n", "limit = 100\n", "server 10.0.0.1:80 weight=5;", "proxy_pass http://web:80;",
                                 "listen = /run/x86_64-linux-gnu/app.sock", "id = 0b6c7a52-4d0e-4b5e-9d5c-2f6f0f1e2d3c",
                                 "innodb_buffer_pool_size = 8G", "path $HOME/$USER", "mail = ops@example.com"}) {
    CAPTURE(line);
    CHECK(recorded_line(line) == line);
    CHECK_FALSE(speaks_of_credentials(line));
  }
}
