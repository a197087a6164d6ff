#include "host/runtime/base/tar.hpp"

#include <doctest/doctest.h>

#include <stdexcept>

using namespace opshost;

TEST_CASE("an entry reads back as it was written") {
  TarEntry entry{
      .name = "file", .type = '0', .mode = 04755, .uid = 1000, .gid = 50, .size = 12, .mtime = 1'700'000'000};
  TarEntry read;
  const auto header = tar_header(entry);
  CHECK(header.size() == 512);
  CHECK(read_tar_entry(header, read) == 512);
  CHECK(read.name == "file");
  CHECK(read.mode == 04755);
  CHECK(read.uid == 1000);
  CHECK(read.gid == 50);
  CHECK(read.size == 12);
  CHECK(read.mtime == 1'700'000'000);
}

TEST_CASE("long names and targets, and numbers beyond octal digits") {
  TarEntry entry{.name = std::string(300, 'n') + "/\xc3\xbc", .type = '2', .uid = 5'000'000'000};
  entry.target = std::string(150, 't');
  entry.size = 9'000'000'000'000;
  TarEntry read;
  const auto header = tar_header(entry);
  CHECK(read_tar_entry(header, read) == header.size());
  CHECK(read.name == entry.name);
  CHECK(read.target == entry.target);
  CHECK(read.uid == entry.uid);
  CHECK(read.size == entry.size);
  // Not all of it is there yet.
  for (std::size_t size = 0; size < header.size(); size += 512) {
    CHECK_FALSE(read_tar_entry(std::string_view(header).substr(0, size), read));
  }
}

namespace {

/// "27 uid=3000000\n": the number counts itself.
std::string record(const std::string& key, const std::string& value) {
  const std::string rest = " " + key + "=" + value + "\n";
  const auto length = rest.size() + (rest.size() < 9 ? 1 : 2);
  return std::to_string(length) + rest;
}

}  // namespace

TEST_CASE("Go writes numbers that do not fit into records of their own, and 0 in the header") {
  const std::string records = record("uid", "3000000") + record("gid", "4000001") + record("size", "9000000000");
  std::string archive = tar_header({.name = "x", .type = 'x', .size = records.size()}) + records;
  archive.resize(1024, '\0');
  archive += tar_header({.name = "file"});
  TarEntry read;
  CHECK(read_tar_entry(archive, read) == archive.size());
  CHECK(read.uid == 3'000'000);
  CHECK(read.gid == 4'000'001);
  CHECK(read.size == 9'000'000'000);
}

TEST_CASE("an archive's end, and what is no archive") {
  TarEntry read;
  CHECK(tar_end().size() == 1024);
  CHECK_FALSE(read_tar_entry(tar_end(), read));
  CHECK_THROWS_AS(read_tar_entry(std::string(512, 'x'), read), std::invalid_argument);
  auto header = tar_header({.name = "file"});
  header[0] = 'g';
  CHECK_THROWS_WITH(read_tar_entry(header, read), "a header does not match its checksum");
}
