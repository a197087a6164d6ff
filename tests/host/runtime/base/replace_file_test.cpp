#include "host/runtime/base/os/replace_file.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace opshost {

TEST_CASE("replace_file: a file in /dev/shm is replaced as any other, and a device stays") {
  const auto path = "/dev/shm/opshost-test-" + std::to_string(::getpid());
  CHECK(replace_file(path, "old") == 0);
  CHECK(replace_file(path, "new") == 0);
  std::string text;
  std::ifstream(path) >> text;
  std::filesystem::remove(path);
  CHECK(text == "new");

  CHECK(replace_file("/dev/null", "x") == 0);
  CHECK(std::filesystem::is_character_file("/dev/null"));
}

}  // namespace opshost
