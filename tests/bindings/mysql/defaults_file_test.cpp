// Option files as the clients read them: each of these answers is what my_print_defaults of MySQL 9.7 and MariaDB 10.11
// prints of the same file.
#include "bindings/mysql/connection/defaults_file.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "host/runtime/base/error.hpp"

namespace opshost::mysql {

namespace {

/// Files are in the folder of the test, which is empty and goes with it.
void write(const std::string& path, const std::string& text, mode_t mode = 0600) {
  std::ofstream(path, std::ios::binary) << text;
  chmod(path.c_str(), mode);
}

Defaults read(const std::string& text, mode_t mode = 0600) {
  write("my.cnf", text, mode);
  return read_defaults("my.cnf");
}

std::string refusal_of(const std::string& text, mode_t mode = 0600) {
  try {
    read(text, mode);
  } catch (const Error& error) {
    CHECK(error.code() == "mysql.defaults_file");
    return error.message();
  }
  return "none";
}

}  // namespace

TEST_CASE("a comment may stand behind a value, and a # in quotes is none") {
  CHECK(read("[client]\nhost = db1   # the writable one\npassword = \"a#b\"  # see the safe\nuser = # none\n") ==
        Defaults{{"host", "db1"}, {"password", "a#b"}, {"user", ""}});
  CHECK(read("[client]\npassword=a\"b#c\"d#e\nuser=\"a\\\"b\"#c\nhost=\"x\\\\\" # d\n") ==
        Defaults{{"password", "a\"b#c\"d"}, {"user", "a\"b"}, {"host", "x\\"}});
  CHECK(read("[client]\nuser=it's # x\nhost=a;b ; c\nport==3\npassword=\"abc\n") ==
        Defaults{{"user", "it's # x"}, {"host", "a;b ; c"}, {"port", "=3"}, {"password", "\"abc"}});
  CHECK(read("[client]\nuser=\\x\\s\\n\\\\\\\"z\nskip-ssl # x\n") ==
        Defaults{{"user", "\\x \n\\\"z"}, {"skip-ssl", ""}});
}

TEST_CASE("a section ends at its ], and those of all clients count") {
  CHECK(read("[Client] # who\nuser=a\n[mysqld]\nuser=b\n[client ] x\nport=1\n[client-mariadb]\nhost=c\n"
             "[client-server]\nsocket=/s\n[ client]\nuser=d\n") ==
        Defaults{{"user", "a"}, {"port", "1"}, {"host", "c"}, {"socket", "/s"}});
  CHECK(refusal_of("[client\nuser=a\n") == "the option file \"my.cnf\" has a section name without ] in line 1");
  CHECK(refusal_of("user=a\n[client]\n") ==
        "the option file \"my.cnf\" has an option before the first section in line 1");
}

TEST_CASE("the sections of the mysql client count, except for the terminal's character set") {
  CHECK(read("[client]\nuser=a\ndefault-character-set=latin1\n[mysql]\nuser=b\ndefault-character-set=gbk\n"
             "[mariadb-client]\nport=1\n[mysqldump]\nuser=c\n") ==
        Defaults{{"user", "b"}, {"port", "1"}, {"default-character-set", "latin1"}});
}

TEST_CASE("names may be in capitals or abbreviated, as for MariaDB's client") {
  CHECK(read("[client]\nHOST=Db1\nLOOSE_Port=1\npass=X\nsock=/s\npager=less\nSSL_CA=/A\n") ==
        Defaults{
            {"host", "Db1"}, {"port", "1"}, {"password", "X"}, {"socket", "/s"}, {"pager", "less"}, {"ssl-ca", "/A"}});
  CHECK(refusal_of("[mysql]\nPASS=a\n", 0644) != "none");
}

TEST_CASE("what a file includes counts where it stands") {
  std::filesystem::create_directory("conf.d");
  write("conf.d/b.cnf", "[client]\nuser=b\nport=2\n", 0644);
  write("conf.d/a.cnf", "[mysqld]\nport=9\n[client]\nuser=a\nport=1\n", 0644);
  write("conf.d/z.ini", "[client]\nuser=z\n", 0644);
  write("one.cnf", "[client]\nhost=one\n");
  CHECK(read("[client]\nuser=first\nhost=first\n!includedir conf.d\n! include ./one.cnf  \n!include missing.cnf\n"
             "!other\nport=3\n") == Defaults{{"user", "b"}, {"host", "one"}, {"port", "3"}});
  CHECK(refusal_of("[client]\n!includedir nowhere\n") ==
        "the option file \"my.cnf\" includes the folder \"nowhere\": No such file or directory");
  CHECK(refusal_of("[client]\n!include\n") == "the option file \"my.cnf\" has !include without a path in line 2");
  CHECK(refusal_of("!include my.cnf\n") ==
        "the option file \"my.cnf\" includes itself, or its includes are nested more than 10 files deep");
  write("one.cnf", "[client]\npassword=secret\n", 0644);
  CHECK(refusal_of("!include one.cnf\n") ==
        "the option file \"one.cnf\" contains a password and is readable by other users; chmod 0600 it");
}

TEST_CASE("who may read and write a file") {
  const std::string readable =
      "the option file \"my.cnf\" contains a password and is readable by other users; chmod 0600 it";
  CHECK(refusal_of("[client]\npassword=a\n", 0640) == readable);
  CHECK(refusal_of("[client]\nuser=a\n[mysqld]\npassword=a\n", 0644) == "none");
  CHECK(refusal_of("[client]\nuser=a\n", 0666) == "the option file \"my.cnf\" is world-writable; chmod 0600 it");
  CHECK_THROWS_WITH_AS((void)read_defaults("missing.cnf"),
                       "the option file \"missing.cnf\" cannot be read: No such file or directory", Error);
}

TEST_CASE("files as editors of other systems save them") {
  const Defaults expected{{"user", "a"}, {"host", "b"}};
  CHECK(read("\xEF\xBB\xBF[client]\r\nuser=a\r\nhost=\"b\"\r\n") == expected);
  std::string wide = "\xFF\xFE";
  for (const char c : std::string("[client]\r\nuser=a\r\nhost=b\r\n")) wide += std::string{c, '\0'};
  CHECK(read(wide) == expected);
  CHECK(refusal_of(wide.substr(2)).find("UTF-16") != std::string::npos);
  CHECK(refusal_of("[client]\nuser = app\u00a0\n") ==
        "the option file my.cnf:2:11: a no-break space (U+00A0) stands here; type an ordinary space instead, or put "
        "the value in quotes if that character is part of it");
  CHECK(refusal_of("[mysqld]\n\u00a0[client]\nuser = app\n") ==
        "the option file my.cnf:2:1: a no-break space (U+00A0) stands here; type an ordinary space instead");
  CHECK(read("[client]\npassword = \"a\u00a0b\"\n") == Defaults{{"password", "a\u00a0b"}});
}

}  // namespace opshost::mysql
