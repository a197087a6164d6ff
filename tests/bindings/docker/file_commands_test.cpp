#include "bindings/docker/files/file_commands.hpp"

#include <doctest/doctest.h>

#include "host/runtime/base/error.hpp"

using namespace opshost;
using namespace opshost::docker;

TEST_CASE("a listing: names with anything in them, every type, in order of names") {
  using namespace std::string_literals;
  const auto entries = entries_of("a1ff 3 0 0 0 root root\nz\0two words\0"s +
                                      "81a4 12 1700000000 33 99 www-data UNKNOWN\ntwo\nlines\0\0"s +
                                      "41ed 4096 1 0 0 root root\n.d\0\0"s,
                                  "/x");
  REQUIRE(entries.size() == 3);
  CHECK(entries[0].name == ".d");
  CHECK(entries[0].type == FileType::directory);
  CHECK(entries[1].path == "/x/two\nlines");
  CHECK(entries[1].type == FileType::file);
  CHECK(entries[1].mode == "0644");
  CHECK(entries[1].size == 12);
  CHECK(entries[1].modified == 1'700'000'000);
  CHECK(entries[1].uid == 33U);
  CHECK(entries[1].gid == 99U);
  CHECK(entries[1].owner == "www-data");
  CHECK_FALSE(entries[1].group);
  CHECK(entries[2].type == FileType::link);
  CHECK(entries[2].target == "two words");
  CHECK(entries_of("1180 0 0 0 0 root root\nf\0\0"s, "/")[0].path == "/f");
  CHECK(entries_of("", "/x").empty());
}

TEST_CASE("what is no listing is refused") {
  for (const std::string bad : {"stat: no such option", "81a4 12 17 0 0 root root\nname without an end", "81a4 12"}) {
    CAPTURE(bad);
    CHECK_THROWS_AS(entries_of(bad, "/x"), Error);
  }
}
