// What a journal keeps of an edited file.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "host/runtime/base/secrets/credentials.hpp"

using opshost::are_near_credentials;
using opshost::recorded_line;
using opshost::speaks_of_credentials;

namespace {

/// True if no journal keeps the line with "hunter2".
bool is_hidden(const std::string& text) {
  const auto before = text.substr(0, text.find("hunter2"));
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const auto begin = before.rfind('\n') + 1;
  return are_near_credentials(text, {line}) ||
         recorded_line(text.substr(begin, text.find('\n', begin) - begin)).find("hunter2") == std::string::npos;
}

}  // namespace

TEST_CASE("credentials: a password in the forms that files have") {
  const std::string far = "  a: 1\n  b: 2\n  c: 3\n  d: 4\n  e: 5\n";
  const std::string flat = "a 1\nb 2\nc 3\nd 4\ne 5\n";
  const std::vector<std::string> texts{
      "password: hunter2",
      "requirepass hunter2",
      R"(<property name="password" value="hunter2" />)",
      R"(<add key="DbPassword" value="hunter2" />)",
      "- name: DB_PASSWORD\n  value: hunter2",
      "password: \\\n  hunter2",
      "encryption_key = hunter2",
      "dsn: root:hunter2@tcp(db1)/app",
      "url: root:hunter2@tcp(db1)/app",
      "db: scott/hunter2@prod",
      "secrets:\n" + far + "  f: hunter2",
      "passwords:\n- a\n- b\n- c\n- d\n- hunter2",
      "\"credentials\": {\n" + flat + "\"x\": \"hunter2\"\n}",
      "<credentials>\n" + flat + "<x>hunter2</x>\n</credentials>",
      "token: |\n" + far + "\n  hunter2",
      "[passwords]\n" + flat + "\nbob = hunter2",
      "# the passwords of the databases\n" + flat + "db1 hunter2",
      "user,password\n" + flat + "bob,hunter2",
      "PASSWORDS=\"\n" + flat + "hunter2\"",
      "apiVersion: v1\nkind: Secret\nstringData:\n" + far + "  bob: hunter2",
      "stringData:\n" + far + "  bob: hunter2\nkind: Secret",
      "-----BEGIN OPENSSH PRIVATE KEY-----\n" + flat + "hunter2\n-----END OPENSSH PRIVATE KEY-----",
      "0 5 * * * mysqldump -phunter2 app",
      "0 5 * * * curl -u bob:hunter2 http://web",
  };
  for (const auto& text : texts) {
    CAPTURE(text);
    CHECK(is_hidden(text));
  }
}

TEST_CASE("credentials: a word for them stands near, or it does not") {
  const std::string text = "a 1\nb 2\npassword = x\nc 3\nd 4\ne 5\nf 6\n";
  CHECK(are_near_credentials(text, {1}));
  CHECK(are_near_credentials(text, {6}));
  CHECK_FALSE(are_near_credentials(text, {7}));
  CHECK_FALSE(are_near_credentials(text, {}));
  CHECK_FALSE(are_near_credentials("x\ny\n" + text, {1, 9}));
  CHECK(are_near_credentials("1\n2\n3\n4\n5\npassword", {1, 2, 3}));
  const std::string block = "authentication {\n  auth_pass 1\n}\na\nb\nc\npriority 100\n";
  CHECK_FALSE(are_near_credentials(block, {7}));
}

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
